//! Finds the home that a command is for.
//!
//! With `--home` there is one. Without it each role has its own folder below the data
//! folder of the user: `hailmesh driver` and `hailmesh rider` in two terminals of one
//! machine are two nodes with two keys, and the other commands find the running node.

use std::path::{Path, PathBuf};

use hailmesh_node::home;

use crate::cli::fleet::FleetCarArg;
use crate::cli::{Global, RoleArg};
use crate::exit::Failure;

/// Roles in the order in which their homes are searched.
const ROLES: [RoleArg; 3] = [RoleArg::Rider, RoleArg::Driver, RoleArg::Relay];

/// What a command means in a fleet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum InFleet {
    /// Nothing: the command does not look for a fleet.
    Nothing,
    /// The whole fleet.
    Whole,
    /// One car, which the user has not named.
    UnnamedCar,
    /// The car of `--car`.
    Car(String),
}

/// The homes of this user.
#[derive(Debug, Clone)]
pub(crate) struct Homes {
    named: Option<PathBuf>,
    base: PathBuf,
    in_fleet: InFleet,
}

impl Homes {
    /// The homes that the flags name.
    ///
    /// # Errors
    /// When neither a flag nor the system names a folder.
    pub(crate) fn new(global: &Global) -> Result<Self, Failure> {
        Ok(Self { named: global.home.clone(), base: global.shared_folder()?, in_fleet: InFleet::Nothing })
    }

    /// Returns these homes for a command that a whole fleet answers, too.
    #[must_use]
    pub(crate) fn or_fleet(&self) -> Self {
        Self { in_fleet: InFleet::Whole, ..self.clone() }
    }

    /// Returns these homes for a command that in a fleet needs `--car`.
    #[must_use]
    pub(crate) fn or_car(&self, flag: &FleetCarArg) -> Self {
        Self { in_fleet: flag.car.clone().map_or(InFleet::UnnamedCar, InFleet::Car), ..self.clone() }
    }

    /// The same homes, for a command that means the whole fleet unless `--car` is given.
    #[must_use]
    pub(crate) fn or_fleet_or_car(&self, flag: &FleetCarArg) -> Self {
        if flag.car.is_some() { self.or_car(flag) } else { self.or_fleet() }
    }

    /// What the command means in a fleet.
    #[must_use]
    pub(crate) const fn in_fleet(&self) -> &InFleet {
        &self.in_fleet
    }

    /// Whether `--home` or its variable names the home.
    #[must_use]
    pub(crate) const fn is_named(&self) -> bool {
        self.named.is_some()
    }

    /// The home of a node of this role.
    #[must_use]
    pub(crate) fn of(&self, role: RoleArg) -> PathBuf {
        self.named.clone().unwrap_or_else(|| self.base.join(role.name()))
    }

    /// The map that all nodes of this user share.
    #[must_use]
    pub(crate) fn map(&self) -> PathBuf {
        self.base.join(home::MAP_FILE)
    }

    /// The folder of what all nodes of this user share.
    #[must_use]
    pub(crate) fn shared(&self) -> &Path {
        &self.base
    }

    /// The homes in which a node may run, in the order of the search.
    #[must_use]
    pub(crate) fn candidates(&self) -> Vec<PathBuf> {
        match &self.named {
            Some(dir) => vec![dir.clone()],
            None => ROLES.iter().map(|role| self.of(*role)).collect(),
        }
    }

    /// The home for a command that works on files.
    ///
    /// # Errors
    /// Code 2 when not exactly one home exists and the user has not named one.
    pub(crate) fn single(&self, role: Option<RoleArg>) -> Result<PathBuf, Failure> {
        match (&self.named, role) {
            (Some(dir), _) => Ok(dir.clone()),
            (None, Some(role)) => Ok(self.of(role)),
            (None, None) => {
                let existing: Vec<&RoleArg> = ROLES.iter().filter(|role| self.of(**role).is_dir()).collect();
                match existing[..] {
                    [only] => Ok(self.of(*only)),
                    [] => Err(Failure {
                        hint: crate::service::node_hint(&self.candidates()),
                        ..Failure::usage("there is no home yet: add --role driver or --role rider")
                    }),
                    _ => {
                        let roles: Vec<String> =
                            existing.iter().map(|role| format!("--role {}", role.name())).collect();
                        Err(Failure::usage(format!("each node has its own home: add {}", roles.join(" or "))))
                    }
                }
            }
        }
    }

    /// The shared configuration file of all roles, if the home has none of its own.
    #[must_use]
    pub(crate) fn shared_config(&self, home: &Path) -> Option<PathBuf> {
        let shared = self.base.join(home::CONFIG_FILE);
        (self.named.is_none() && !home.join(home::CONFIG_FILE).exists() && shared.exists()).then_some(shared)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exit::Exit;

    #[test]
    fn roles_have_their_own_homes_unless_one_is_named() {
        let named = Homes::new(&Global { home: Some("/x".into()), ..Global::default() }).unwrap();
        assert_eq!(named.of(RoleArg::Driver), named.of(RoleArg::Rider));
        assert_eq!(named.candidates(), [PathBuf::from("/x")]);
        let default = Homes { named: None, base: "/data/hailmesh".into(), in_fleet: InFleet::Nothing };
        assert_eq!(default.of(RoleArg::Driver), PathBuf::from("/data/hailmesh/driver"));
        assert_eq!(default.candidates()[0], PathBuf::from("/data/hailmesh/rider"));
        assert_eq!(default.single(None).unwrap_err().exit, Exit::Usage);
    }
}
