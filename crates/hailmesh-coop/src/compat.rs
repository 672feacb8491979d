//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(missing_docs, reason = "superseded names")]

use hailmesh_types::{PublicKey, Timestamp};

use crate::{Application, Complaint, FieldError, Profile, Question, Sealed, eviction_candidate};

#[deprecated(note = "use `eviction_candidate`")]
#[must_use]
pub fn gives_way<S: Ord>(waiting: &[S]) -> Option<usize> {
    eviction_candidate(waiting)
}

impl Application {
    #[deprecated(note = "use `checked`")]
    pub fn cleaned(&self, profile: &Profile) -> Result<Self, FieldError> {
        Ok(self.clean(profile)?)
    }
}

impl Sealed<Question> {
    #[deprecated(note = "use `checked`")]
    pub fn accept(&self, root: &PublicKey, now: Timestamp) -> Result<Question, FieldError> {
        Ok(self.check(root, now)?)
    }
}

impl Complaint {
    #[deprecated(note = "use `checked`")]
    pub fn cleaned(&self) -> Result<Self, FieldError> {
        Ok(self.clean()?)
    }
}
