//! Tests of the home: permissions, the lock and the key file.

use std::assert_matches;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use hailmesh_node::home::{Existing, Home, HomeError, write_private};
use hailmesh_node::keys::{IdentityKey, KeyFileError};

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o7777
}

fn chmod(path: &Path, mode: u32) {
    fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
}

fn new_home() -> (tempfile::TempDir, Home) {
    let dir = tempfile::tempdir().unwrap();
    let home = Home::open(dir.path().join("deep/home")).unwrap();
    (dir, home)
}

#[test]
fn a_home_and_its_key_belong_to_their_owner_alone() {
    let (_dir, home) = new_home();
    assert_eq!(mode(home.dir()), 0o700);
    let key = IdentityKey::load_or_create(&home, None).unwrap();
    assert_eq!(mode(&home.key()), 0o600);
    assert_eq!(IdentityKey::load_or_create(&home, None).unwrap().public(), key.public());
    assert!(!IdentityKey::is_encrypted(&home).unwrap());
    let mut left: Vec<_> =
        fs::read_dir(home.dir()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    left.sort();
    // The mark says that the key has signed nothing.
    assert_eq!(left, ["identity.key", "start-mark"], "no temporary file stays");
}

#[test]
fn loose_permissions_are_refused_with_the_remedy() {
    let (_dir, home) = new_home();
    IdentityKey::load_or_create(&home, None).unwrap();
    for loose in [0o640, 0o604, 0o660] {
        chmod(&home.key(), loose);
        let text = Home::open(home.dir()).unwrap_err().to_string();
        assert!(text.contains(&format!("chmod 600 {}", home.key().display())), "{text}");
        let refused = IdentityKey::load(&home, None).unwrap_err();
        assert_matches!(refused, KeyFileError::Home(HomeError::Loose { .. }));
    }
    chmod(&home.key(), 0o600);
    chmod(home.dir(), 0o755);
    let text = Home::open(home.dir()).unwrap_err().to_string();
    assert!(text.contains(&format!("chmod 700 {}", home.dir().display())), "{text}");
}

#[test]
fn an_empty_folder_becomes_a_home_and_a_strange_one_does_not() {
    let dir = tempfile::tempdir().unwrap();
    chmod(dir.path(), 0o755);
    fs::write(dir.path().join("config.toml"), "").unwrap();
    Home::open(dir.path()).unwrap();
    assert_eq!(mode(dir.path()), 0o700);

    let other = tempfile::tempdir().unwrap();
    chmod(other.path(), 0o755);
    fs::write(other.path().join("holiday.jpg"), "").unwrap();
    assert_matches!(Home::open(other.path()), Err(HomeError::Loose { .. }));
    assert_eq!(mode(other.path()), 0o755, "nothing was changed");
}

#[test]
fn one_process_has_a_home() {
    let (_dir, home) = new_home();
    assert_eq!(home.running().unwrap(), None);
    let lock = home.lock().unwrap();
    let refused = home.lock().unwrap_err();
    assert_matches!(refused, HomeError::AlreadyRunning { pid: Some(pid), .. } if pid == std::process::id());
    assert!(refused.to_string().contains(&std::process::id().to_string()), "{refused}");
    assert_eq!(home.running().unwrap(), Some(std::process::id()));
    drop(lock);
    assert_eq!(home.running().unwrap(), None);
    home.lock().unwrap();
}

#[test]
fn a_home_is_free_at_once_although_another_thread_starts_programs() {
    let (_dir, home) = new_home();
    let starter = std::thread::spawn(|| {
        for _ in 0..100 {
            std::process::Command::new("true").status().unwrap();
        }
    });
    while !starter.is_finished() {
        drop(home.lock().unwrap());
        assert_eq!(home.running().unwrap(), None);
    }
    starter.join().unwrap();
}

#[test]
fn damaged_files_are_refused_and_left_alone() {
    let (_dir, home) = new_home();
    IdentityKey::load_or_create(&home, None).unwrap();
    let good = fs::read_to_string(home.key()).unwrap();
    let flipped = good.replacen("secret ", "secret 0", 1).replacen("\npublic", "", 1);
    let other = IdentityKey::ephemeral().unwrap().export(None).unwrap();
    let other = std::str::from_utf8(&other).unwrap();
    // The secret of one key with the public key of another.
    let mixed: String =
        good.lines().take(2).chain(other.lines().skip(2)).map(|line| format!("{line}\n")).collect();
    let long = "x".repeat(20_000);
    for bad in [
        "",
        "hailmesh-key-v1\n",
        &good[..40],
        &flipped,
        &mixed,
        &long,
        &format!("{good}more\n"),
        "\u{0}\u{1}",
    ] {
        fs::write(home.key(), bad).unwrap();
        let refused = IdentityKey::load_or_create(&home, None).unwrap_err();
        assert_matches!(refused, KeyFileError::Corrupt { .. }, "{bad:?}: {refused}");
        assert_eq!(fs::read_to_string(home.key()).unwrap(), bad, "left as it was");
    }
}

#[test]
fn a_private_file_may_have_a_bare_name() {
    let name = Path::new("written-by-a-test-and-removed");
    write_private(name, b"secret", Existing::Replace).unwrap();
    fs::remove_file(name).unwrap();
}
