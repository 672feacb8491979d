//! Members: their approval, their papers, their passes (P28.5).

use hailmesh_coop::{
    Application, CREDENTIAL_LIFE, Grant, Link, MemberState, MemberStatus, RENEW_AFTER, Vehicle,
};
use hailmesh_types::{Message, PublicKey, Text, Timestamp};
use hailmesh_wire::MemberCard;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::Serialize;
use sqlx::Row as _;
use sqlx::sqlite::SqliteRow;

use crate::error::{OfficeError, Result};
use crate::messages::{Action, AuditDetail, StaffRefusal, StaffWarning};
use crate::plain::plain;
use crate::serializers::{as_optional_text, as_text};
use crate::store::{self, OfficeTransaction};
use crate::time::{column, date_of, end_of, from_column, shown};
use crate::{Office, Photo, Warning, random};

/// Maximum length in characters of the reason for a revocation.
const REASON_CHARACTERS_MAX: usize = 200;
/// Maximum number of years that a paper may still last. A licence for life fits, and a mistyped year does not.
const PAPER_YEARS_MAX: i16 = 100;

/// A driver that was approved.
#[derive(Clone, Serialize)]
#[non_exhaustive]
pub struct Member {
    /// The serial of its credentials.
    pub serial: u32,
    /// The member's identity key.
    #[serde(rename = "key", serialize_with = "as_text")]
    pub identity: PublicKey,
    /// The member's name.
    pub name: String,
    /// The number of its driving licence.
    pub licence: String,
    /// The member's vehicle.
    pub vehicle: Vehicle,
    /// Whether it gets credentials.
    pub state: MemberState,
    /// Why it is revoked, if the staff have said.
    pub reason: Option<String>,
    /// The last day of its licence.
    #[serde(serialize_with = "as_text")]
    pub licence_ends: Date,
    /// The last day of its insurance.
    #[serde(serialize_with = "as_text")]
    pub insurance_ends: Date,
    /// When it was last approved.
    #[serde(serialize_with = "as_text")]
    pub approved_at: jiff::Timestamp,
    /// The end of the latest credential that it has fetched.
    #[serde(serialize_with = "as_optional_text")]
    pub credential_until: Option<jiff::Timestamp>,
    /// Whether it has a photograph.
    pub has_photo: bool,
    /// Complaints about it that are not closed.
    pub open_complaints: u32,
    /// How often a complaint about it found no room, since all were last closed.
    pub refused_complaints: u32,
    /// The link of its sticker.
    pub sticker: String,
    /// Whether its personal details are erased. Its texts are empty then, and its papers ended in 1970.
    pub erased: bool,
    /// What the staff must know of the approval or revocation that has returned it; otherwise empty.
    pub warnings: Vec<Warning>,
}

impl Member {}

/// What a clerk has checked. A new or revoked member needs all three; for others, what is missing stays as it is.
#[derive(Debug, Clone, Default)]
pub struct Papers {
    /// The last day of the licence. It counts until midnight in the town.
    pub licence_ends: Option<Date>,
    /// The last day of the insurance, in the same way.
    pub insurance_ends: Option<Date>,
    /// The photograph.
    pub photo: Option<Photo>,
}

/// The row of a member.
#[derive(Clone)]
pub(crate) struct MemberRecord {
    pub(crate) identity: PublicKey,
    pub(crate) serial: u32,
    pub(crate) form: Application,
    photo: Vec<u8>,
    salt: [u8; 32],
    licence_ends: Date,
    insurance_ends: Date,
    approved_at: Timestamp,
    pass_at: Option<Timestamp>,
    credential_until: Option<Timestamp>,
    revoked_for: Option<String>,
}

impl Office {
    /// Approves an application. A member with another vehicle or name gets a new serial, and the old one is revoked.
    ///
    /// # Errors
    /// When no application has this code, or a paper is missing, has ended, or lasts more than 100 years.
    pub async fn approve_application(&self, now: Timestamp, code: &str, papers: Papers) -> Result<Member> {
        let mut tx = self.begin_write().await?;
        let (identity, form) = tx.application(now, code).await?;
        let outdated = |why| OfficeError::invalid(StaffRefusal::ApplicationOutdated.message().with_text(why));
        let form = form.checked(&tx.profile).map_err(outdated)?;
        let known = tx.record_of(&identity).await?;
        // The papers of a driver who returns are checked anew.
        let old = known.as_ref().filter(|it| !it.is_revoked());
        let today = date_of(now, &tx.zone());
        check_ends(today, papers.licence_ends, papers.insurance_ends)?;
        let mut warnings = tx.member_index().await?.warnings(&identity, &form);
        warnings.retain(|warning| warning.kind != "changes_member");
        let licence_ends = papers.licence_ends.or(old.map(|it| it.licence_ends));
        let insurance_ends = papers.insurance_ends.or(old.map(|it| it.insurance_ends));
        let photo = papers.photo.map(Photo::into_jpeg).or_else(|| old.map(|it| it.photo.clone()));
        let missing = |field| OfficeError::invalid(StaffRefusal::PaperMissing { field });
        let record = MemberRecord {
            identity,
            serial: old.map_or(0, |it| it.serial),
            form,
            photo: photo.ok_or_else(|| missing("photo"))?,
            salt: old.map_or([0; 32], |it| it.salt),
            licence_ends: licence_ends.ok_or_else(|| missing("licence_ends"))?,
            insurance_ends: insurance_ends.ok_or_else(|| missing("insurance_ends"))?,
            approved_at: now,
            pass_at: None,
            credential_until: old.and_then(|it| it.credential_until),
            revoked_for: None,
        };
        check_not_ended(today, "licence_ends", record.licence_ends)?;
        check_not_ended(today, "insurance_ends", record.insurance_ends)?;
        tx.drop_application(&identity).await?;
        let mut detail = AuditDetail::Approval {
            plate: record.form.vehicle.plate.clone(),
            licence_ends: record.licence_ends.to_string(),
            insurance_ends: record.insurance_ends.to_string(),
        };
        if !warnings.is_empty() {
            // Their kinds alone: a warning names another member, whose erasure would not reach this entry.
            let warnings =
                warnings.iter().map(|warning| AuditDetail::Warning { kind: warning.kind }).collect();
            detail = AuditDetail::ApprovalDespite { approval: detail.message(), warnings };
        }
        let record = tx.admit(now, record, old).await?;
        Ok(Member { warnings, ..tx.finish(now, &record, Action::Approved, detail).await? })
    }

    /// Enters new papers or a new photograph. If the papers then end before the member's credential does, it gets a
    /// new serial, and the old one is revoked.
    ///
    /// # Errors
    /// When there is no such member or it is revoked, nothing is given, or a given day has passed.
    pub async fn renew_member(&self, now: Timestamp, serial: u32, papers: Papers) -> Result<Member> {
        let Papers { licence_ends, insurance_ends, photo } = papers;
        if licence_ends.is_none() && insurance_ends.is_none() && photo.is_none() {
            return Err(OfficeError::invalid(StaffRefusal::NothingToRenew));
        }
        let mut tx = self.begin_write().await?;
        check_ends(date_of(now, &tx.zone()), licence_ends, insurance_ends)?;
        let old = tx.record(serial).await?;
        if old.revoked_for.is_some() {
            return Err(OfficeError::conflict(StaffRefusal::MemberRevoked { serial }));
        }
        let has_photo = photo.is_some();
        let record = MemberRecord {
            licence_ends: licence_ends.unwrap_or(old.licence_ends),
            insurance_ends: insurance_ends.unwrap_or(old.insurance_ends),
            photo: photo.map_or_else(|| old.photo.clone(), Photo::into_jpeg),
            pass_at: None,
            ..old.clone()
        };
        let record = tx.admit(now, record, Some(&old)).await?;
        let (licence_ends, insurance_ends) =
            (record.licence_ends.to_string(), record.insurance_ends.to_string());
        let detail = AuditDetail::Renewal { licence_ends, insurance_ends, has_photo };
        tx.finish(now, &record, Action::Renewed, detail).await
    }

    /// Revokes a member, who reads the reason. For one that is revoked already, a reason replaces the old one.
    /// The warnings of the result say why the driver may get rides all the same.
    ///
    /// # Errors
    /// When there is no such member or it is erased, the reason has over 200 characters, or the revocation is full.
    pub async fn revoke_member(&self, now: Timestamp, serial: u32, reason: &str) -> Result<Member> {
        let reason =
            Text::<REASON_CHARACTERS_MAX>::typed(&reason.split_whitespace().collect::<Vec<_>>().join(" "));
        let refusal = |why| {
            StaffRefusal::BadReason { max: REASON_CHARACTERS_MAX }.message().with_text(why).in_field("reason")
        };
        let reason = reason.map_err(refusal).map_err(OfficeError::invalid)?.to_string();
        let mut tx = self.begin_write().await?;
        let mut record = tx.record(serial).await?;
        if record.form.name.is_empty() {
            return Err(OfficeError::conflict(StaffRefusal::MemberErased { serial }));
        }
        if record.revoked_for.is_none() {
            tx.revoke_serial(now, serial, Some(&record.identity), record.credential_until).await?;
            tx.drop_application(&record.identity).await?;
        }
        record.revoked_for =
            record.revoked_for.filter(|_| reason.is_empty()).or_else(|| Some(reason.clone()));
        record.credential_until = None;
        // It outlasts the member's return.
        let keep = sqlx::query("UPDATE revoked SET reason = ?, licence = ? WHERE serial = ?");
        keep.bind(&record.revoked_for).bind(&record.form.licence).bind(serial).execute(&mut *tx.sql).await?;
        let mut warnings = tx.member_index().await?.other_phones(&record.identity, &record.form.licence);
        // A booking that cannot be read must not stop a revocation.
        let bookings = tx.bookings_of(record.identity).await.unwrap_or_default().join(", ");
        if !bookings.is_empty() {
            let warning = StaffWarning::HasBookings { bookings };
            warnings.push(Warning::new("has_bookings", &warning, Some(record.identity.to_string())));
        }
        warnings.extend(tx.warnings(now).await?);
        Ok(Member {
            warnings,
            ..tx.finish(now, &record, Action::Revoked, AuditDetail::Reason { reason }).await?
        })
    }

    /// All members as they stand by the machine's clock, revoked ones too.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn members(&self) -> Result<Vec<Member>> {
        let mut tx = self.begin_read().await?;
        let members = tx.members(crate::now(), None).await?;
        tx.commit().await.map(|()| members)
    }

    /// The member with this serial, plate or key. Of several, the one that is not revoked.
    ///
    /// # Errors
    /// When there is none, or more than one.
    pub async fn find(&self, name: &str) -> Result<Member> {
        self.find_preferring(name, |it| it.state != MemberState::Revoked).await
    }

    /// As [`Office::find`], but of several the one that is revoked.
    ///
    /// # Errors
    /// When there is none, or more than one.
    pub async fn find_revoked(&self, name: &str) -> Result<Member> {
        self.find_preferring(name, |it| it.state == MemberState::Revoked).await
    }

    /// How many members are in good standing.
    pub(crate) async fn count_members(&self, now: Timestamp) -> Result<usize> {
        let mut tx = self.begin_read().await?;
        let members = tx.members(now, None).await?;
        tx.commit().await?;
        Ok(members.iter().filter(|member| member.state == MemberState::Member).count())
    }

    async fn find_preferring(&self, name: &str, is_preferred: fn(&Member) -> bool) -> Result<Member> {
        let wanted = plain(name);
        if wanted.is_empty() {
            return Err(OfficeError::Invalid(Message::plain(format!(
                "{name:?}: expected a member's serial, plate or key"
            ))));
        }
        let mut found = self.members().await?;
        found.retain(|member| {
            let names =
                [member.serial.to_string(), member.vehicle.plate.clone(), member.identity.to_string()];
            names.iter().any(|name| plain(name) == wanted)
        });
        if found.iter().any(is_preferred) {
            found.retain(is_preferred);
        }
        if found.len() > 1 {
            let serials: Vec<String> = found.iter().map(|it| it.serial.to_string()).collect();
            let why =
                format!("{name:?} fits several members: name one of the serials {}", serials.join(", "));
            return Err(OfficeError::Conflict(Message::plain(why)));
        }
        found.pop().ok_or_else(|| {
            OfficeError::Unknown(Message::plain(format!("no member has the serial, plate or key {name:?}")))
        })
    }

    /// The photograph of a member, JPEG.
    ///
    /// # Errors
    /// When there is no such member.
    pub async fn member_photo(&self, serial: u32) -> Result<Vec<u8>> {
        let photo =
            sqlx::query_scalar("SELECT photo FROM member WHERE serial = ? AND NOT erased").bind(serial);
        photo.fetch_optional(&self.pool).await?.ok_or_else(|| no_member(serial))
    }

    /// The link on the sticker of a member.
    ///
    /// # Errors
    /// When there is no such member.
    pub async fn member_sticker(&self, serial: u32) -> Result<Link> {
        let mut tx = self.begin_read().await?;
        let identity = tx.record(serial).await?.identity;
        let link = tx.sticker(identity);
        tx.commit().await?;
        Ok(link)
    }
}

impl OfficeTransaction {
    pub(crate) async fn record_of(&mut self, identity: &PublicKey) -> Result<Option<MemberRecord>> {
        let row = sqlx::query("SELECT * FROM member WHERE identity = ?").bind(identity.to_string());
        row.fetch_optional(&mut *self.sql).await?.as_ref().map(MemberRecord::read).transpose()
    }

    pub(crate) async fn record(&mut self, serial: u32) -> Result<MemberRecord> {
        let row = sqlx::query("SELECT * FROM member WHERE serial = ?").bind(serial);
        MemberRecord::read(&row.fetch_optional(&mut *self.sql).await?.ok_or_else(|| no_member(serial))?)
    }

    /// The members in the order of their first approval; with a serial, that one alone.
    pub(crate) async fn members(&mut self, now: Timestamp, serial: Option<u32>) -> Result<Vec<Member>> {
        let rows = sqlx::query(
            "SELECT *, (SELECT count(*) FROM complaint WHERE member = identity AND NOT closed) AS open \
             FROM member WHERE serial BETWEEN ? AND ? ORDER BY rowid",
        );
        let rows = rows.bind(serial.unwrap_or(0)).bind(serial.unwrap_or(u32::MAX));
        let rows = rows.fetch_all(&mut *self.sql).await?;
        let zone = self.zone();
        let member = |row: &SqliteRow| {
            let record = MemberRecord::read(row)?;
            Ok(Member {
                serial: record.serial,
                identity: record.identity,
                state: record.state(now, &zone),
                reason: record.reason(),
                licence_ends: record.licence_ends,
                insurance_ends: record.insurance_ends,
                approved_at: shown(column(record.approved_at)),
                credential_until: record.credential_until.map(column).map(shown),
                has_photo: !record.photo.is_empty(),
                open_complaints: row.try_get("open")?,
                refused_complaints: row.try_get("refused_complaints")?,
                sticker: self.sticker(record.identity).to_string(),
                erased: row.try_get("erased")?,
                warnings: Vec::new(),
                name: record.form.name,
                licence: record.form.licence,
                vehicle: record.form.vehicle,
            })
        };
        rows.iter().map(member).collect()
    }

    pub(crate) async fn member(&mut self, now: Timestamp, serial: u32) -> Result<Member> {
        self.members(now, Some(serial)).await?.pop().ok_or_else(|| no_member(serial))
    }

    /// What a member is told. Signatures are deterministic, so the time of issue is all that is kept of a pass.
    pub(crate) async fn status(&mut self, now: Timestamp, record: &MemberRecord) -> Result<MemberStatus> {
        let zone = self.zone();
        let state = record.state(now, &zone);
        let status = MemberStatus {
            state,
            reason: record.reason(),
            // Nodes show this as a day in UTC.
            papers_end: Some(record.papers_end(&TimeZone::UTC).as_millis()),
            ..MemberStatus::default()
        };
        // A restored office may have forgotten that it has revoked this member.
        if state != MemberState::Member || self.copied_at.is_some() {
            return Ok(status);
        }
        let pass_at = record.pass_at.filter(|at| (*at..*at + RENEW_AFTER).contains(&now)).unwrap_or(now);
        let papers_end = record.papers_end(&zone);
        // Another time zone can make a kept pass last longer, and its revocation must last as long.
        let until = record.credential_until.max(Some(papers_end.min(pass_at + CREDENTIAL_LIFE)));
        if (Some(pass_at), until) != (record.pass_at, record.credential_until) {
            self.save(&MemberRecord { pass_at: Some(pass_at), credential_until: until, ..record.clone() })
                .await?;
        }
        let name = Text::typed(&record.form.name).map_err(|_| OfficeError::damaged("a name"))?;
        let grant = Grant {
            serial: record.serial,
            identity: record.identity,
            card: MemberCard { name, photo: Some(record.photo.clone()) },
            vehicle: record.form.vehicle.clone(),
            salt: record.salt,
            papers_end,
        };
        Ok(MemberStatus { pass: Some(self.issuer.pass(pass_at, &grant)?), ..status })
    }

    /// Gives a member a new serial if it has none that counts, or a credential of the old one would claim too much.
    async fn admit(
        &mut self,
        now: Timestamp,
        mut record: MemberRecord,
        old: Option<&MemberRecord>,
    ) -> Result<MemberRecord> {
        let keeps_serial = old.is_some_and(|old| {
            (&old.form.name, &old.form.vehicle) == (&record.form.name, &record.form.vehicle)
                && old.credential_until.is_none_or(|until| until <= record.papers_end(&self.zone()))
        });
        if !keeps_serial {
            if let Some(old) = old {
                self.revoke_serial(now, old.serial, Some(&old.identity), old.credential_until).await?;
            }
            (record.serial, record.salt) = (self.new_serial().await?, random::bytes()?);
            record.credential_until = None;
        }
        Ok(record)
    }

    /// Random, so that a restored store does not give a serial again.
    async fn new_serial(&mut self) -> Result<u32> {
        loop {
            let serial = u32::from_be_bytes(random::bytes()?);
            let taken = sqlx::query(
                "SELECT 1 FROM member WHERE serial = ?1 UNION SELECT 1 FROM revoked WHERE serial = ?1",
            );
            if taken.bind(serial).fetch_optional(&mut *self.sql).await?.is_none() {
                return Ok(serial);
            }
        }
    }

    async fn finish(
        mut self,
        now: Timestamp,
        record: &MemberRecord,
        action: Action,
        detail: AuditDetail,
    ) -> Result<Member> {
        self.save(record).await?;
        self.log_about(now, action, Some(&record.identity), Some(record.serial), Some(detail)).await?;
        let member = self.member(now, record.serial).await?;
        self.commit().await?;
        Ok(member)
    }

    async fn save(&mut self, record: &MemberRecord) -> Result<()> {
        sqlx::query(
            "INSERT INTO member (identity, serial, form, photo, salt, licence_ends, insurance_ends, approved_at, \
                 pass_at, credential_until, revoked_for) \
             VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11) \
             ON CONFLICT (identity) DO UPDATE SET serial = ?2, form = ?3, photo = ?4, salt = ?5, licence_ends = ?6, \
                 insurance_ends = ?7, approved_at = ?8, pass_at = ?9, credential_until = ?10, revoked_for = ?11, \
                 erased = 0",
        )
        .bind(record.identity.to_string())
        .bind(record.serial)
        .bind(store::json(&record.form)?)
        .bind(&record.photo)
        .bind(&record.salt[..])
        .bind(record.licence_ends.to_string())
        .bind(record.insurance_ends.to_string())
        .bind(column(record.approved_at))
        .bind(record.pass_at.map(column))
        .bind(record.credential_until.map(column))
        .bind(&record.revoked_for)
        .execute(&mut *self.sql)
        .await?;
        Ok(())
    }

    fn sticker(&self, identity: PublicKey) -> Link {
        Link { hail: Some(identity), ..self.profile.link(self.sealed.signer) }
    }
}

impl MemberRecord {
    fn read(row: &SqliteRow) -> Result<Self> {
        let moment = |name: &str| row.try_get::<Option<i64>, _>(name).map(|ms| ms.map(from_column));
        Ok(Self {
            identity: store::parsed(row, "identity")?,
            serial: row.try_get("serial")?,
            form: store::form(row)?,
            photo: row.try_get("photo")?,
            salt: row.try_get::<&[u8], _>("salt")?.try_into().map_err(|_| OfficeError::damaged("a salt"))?,
            licence_ends: store::parsed(row, "licence_ends")?,
            insurance_ends: store::parsed(row, "insurance_ends")?,
            approved_at: from_column(row.try_get("approved_at")?),
            pass_at: moment("pass_at")?,
            credential_until: moment("credential_until")?,
            revoked_for: row.try_get("revoked_for")?,
        })
    }

    pub(crate) const fn is_revoked(&self) -> bool {
        self.revoked_for.is_some()
    }

    pub(crate) fn papers_end(&self, zone: &TimeZone) -> Timestamp {
        end_of(self.licence_ends.min(self.insurance_ends), zone)
    }

    pub(crate) fn state(&self, now: Timestamp, zone: &TimeZone) -> MemberState {
        match self.revoked_for {
            Some(_) => MemberState::Revoked,
            None if self.papers_end(zone) <= now => MemberState::Ended,
            None => MemberState::Member,
        }
    }

    fn reason(&self) -> Option<String> {
        self.revoked_for.clone().filter(|reason| !reason.is_empty())
    }
}

fn check_ends(today: Date, licence: Option<Date>, insurance: Option<Date>) -> Result<()> {
    for (field, day) in [("licence_ends", licence), ("insurance_ends", insurance)] {
        let Some(day) = day else { continue };
        check_not_ended(today, field, day)?;
        if day.year() > today.year() + PAPER_YEARS_MAX {
            let (day, years) = (day.to_string(), PAPER_YEARS_MAX.unsigned_abs());
            return Err(OfficeError::invalid(StaffRefusal::PaperTooLong { field, day, years }));
        }
    }
    Ok(())
}

fn check_not_ended(today: Date, field: &'static str, day: Date) -> Result<()> {
    if day < today {
        return Err(OfficeError::invalid(StaffRefusal::PaperEnded { field, day: day.to_string() }));
    }
    Ok(())
}

fn no_member(serial: u32) -> OfficeError {
    OfficeError::unknown(StaffRefusal::NoMember { serial: Some(serial) })
}
