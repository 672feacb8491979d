//! Checks what the names of a trip file's times propose against their values, and corrects the proposals.

use hailmesh_sim::quoted::quoted;
use hailmesh_sim::scenario::sheet::name;
use jiff::tz::TimeZone;

use super::columns::{BOOKED_FOR, DROPPED, DURATION, PICKED_UP, TIME};
use super::doubts::{Doubts, flag};
use super::durations::WrittenDuration;
use super::evidence::{Evidence, ROUNDING_S, mostly, seconds_of};
use super::field::Field;
use super::names::{Known, Word, whole_words};
use super::values::Kind;
use super::zones::ZoneLabel;
use crate::fit::median;

/// The offsets of all time zones are multiples of this step, up to this maximum, seconds.
const OFFSET_STEP_S: f64 = 900.0;
const OFFSET_MAX_S: f64 = 14.0 * 3_600.0;
/// Most zones differ from UTC by multiples of this step, seconds.
const CLOCK_STEP_S: f64 = 1_800.0;
/// Of drives on another clock, under one in so many seem to end before they begin.
const EARLY_DRIVES_DIVISOR: usize = 5;
/// People book for multiples of this time, seconds.
const BOOKING_STEP_S: f64 = 300.0;
/// Two records of one driving time differ by less, seconds.
const SAME_DURATION_S: f64 = 120.0;

/// The fields of a header, with the straight line of each row.
pub(super) struct Timeline<'t, 'a> {
    fields: &'t mut [Field<'a>],
    distances_m: &'t [Option<f64>],
    /// The user's own choices, which stand.
    named: &'t [(String, String)],
    doubts: Doubts,
}

impl<'t, 'a> Timeline<'t, 'a> {
    pub(super) fn confirm(
        fields: &'t mut [Field<'a>],
        distances_m: &'t [Option<f64>],
        named: &'t [(String, String)],
        zone: Option<&TimeZone>,
    ) -> Doubts {
        let mut timeline = Self { fields, distances_m, named, doubts: Doubts::default() };
        timeline.exclude_twins();
        timeline.join_clocks(zone);
        timeline.tell_clocks_from_durations();
        timeline.tell_pickups_from_bookings();
        timeline.exclude_impossible_times();
        timeline.find_unnamed_duration();
        timeline.find_unnamed_drive();
        timeline.compare_duration_with_arrival();
        timeline.check_order_before_pickup();
        timeline.doubts
    }

    /// The indices of the fields that meet a condition, and that the user has not named.
    fn open(&self, condition: impl Fn(&Field<'a>) -> bool) -> Vec<usize> {
        let is_named =
            |field: &Field<'a>| self.named.iter().any(|(_, taken)| name(taken) == name(field.text));
        let open = self.fields.iter().filter(|field| !field.is_excluded && !is_named(field));
        open.filter(|field| condition(field)).map(|field| field.index).collect()
    }

    fn choice(&self, role: &str) -> Option<&str> {
        self.named.iter().rfind(|(own, _)| own == role).map(|(_, wanted)| wanted.as_str())
    }

    fn chosen(&self, role: &str) -> Option<&Field<'a>> {
        let wanted = self.choice(role).filter(|wanted| !wanted.is_empty())?;
        self.fields.iter().find(|field| name(field.text) == name(wanted))
    }

    /// The field that the user has named for a role, or else the best known one that is proposed for it.
    fn holder(&self, role: &str) -> Option<&Field<'a>> {
        if self.choice(role).is_some() {
            return self.chosen(role);
        }
        let proposed = self.fields.iter().filter(|field| !field.is_excluded && field.meaning() == Some(role));
        proposed.min_by_key(|field| field.name.known)
    }

    /// The field from whose time a drive counts, as far as names tell.
    fn start(&self) -> Option<&Field<'a>> {
        let clocks = self.fields.iter().filter(|field| field.is_clock() && field.time_rank().is_some());
        let time = || self.chosen(TIME).or_else(|| clocks.min_by_key(|field| field.time_rank()));
        self.holder(PICKED_UP).or_else(|| self.holder(BOOKED_FOR)).or_else(time)
    }

    fn seconds(&self, duration: &Field<'a>) -> Vec<Option<f64>> {
        seconds_of(&duration.durations(), self.distances_m, duration.name.unit_s)
    }

    fn judge(&self, spans_s: &[Option<f64>]) -> Evidence {
        Evidence::of(spans_s, self.distances_m)
    }

    /// Of one time on two clocks, the local one counts, unless the user has named a column in UTC. The distance between
    /// the two shows whether a `Z` in the local one is wrong.
    fn exclude_twins(&mut self) {
        let is_utc = |field: &Field<'a>| field.name.zone_label == Some(ZoneLabel::Utc);
        let is_offset =
            |seconds: f64| seconds.abs() <= OFFSET_MAX_S && seconds.round() % OFFSET_STEP_S == 0.0;
        let open = self.open(|_| true);
        let in_utc = self.fields.iter().filter(|field| field.is_clock() && is_utc(field));
        let in_utc: Vec<usize> = in_utc.map(|field| field.index).collect();
        let prefers_utc = in_utc.iter().any(|index| !open.contains(index));
        for utc in in_utc {
            let field = &self.fields[utc];
            let is_twin = |other: &&Field<'a>| {
                !is_utc(other) && other.subject == field.subject && mostly(&field.spans_to(other), is_offset)
            };
            let Some(local) = self.fields.iter().find(is_twin).map(|twin| twin.index) else { continue };
            let label = (!field.agrees_with(&self.fields[local])).then_some(ZoneLabel::Local);
            self.fields[local].name.zone_label = label;
            let twins = if prefers_utc { [local, utc] } else { [utc, local] };
            if let Some(unwanted) = twins.into_iter().find(|index| open.contains(index)) {
                self.fields[unwanted].is_excluded = true;
            }
        }
    }

    /// Local times and times in UTC can be compared by the town's zone.
    fn join_clocks(&mut self, zone: Option<&TimeZone>) {
        let has = |field: &Field<'a>, label| field.is_clock() && field.name.zone_label == Some(label);
        if let Some(zone) = zone.filter(|_| self.fields.iter().any(|field| has(field, ZoneLabel::Utc))) {
            let local =
                self.fields.iter_mut().filter(|field| has(field, ZoneLabel::Local) && field.has_dates());
            local.for_each(|field| field.set_zone(zone));
        }
    }

    /// A name such as "Trip Time" stands for when a trip began, or for how long it took.
    fn tell_clocks_from_durations(&mut self) {
        for index in self.open(|field| field.meaning() == Some(DURATION) && field.name.has(Word::Time)) {
            let field = &self.fields[index];
            let evidence = self.judge(&self.seconds(field));
            let mut others = self.fields.iter().filter(|other| other.index != index && other.is_clock());
            let may_be_clock =
                field.has_times_of_day() || field.kind == Kind::Number && evidence < Evidence::Possible;
            let is_only_start = self.fields.iter().all(|other| {
                other.subject == Some(Word::Destination)
                    || !other.is_clock() && other.name.known != Known::Exact
                    || other.time_rank().is_none()
            });
            let is_among_clocks =
                others.any(|other| field.is_shortly_before(other) || other.is_shortly_before(field));
            if evidence == Evidence::Confirmed || !may_be_clock || !is_among_clocks && !is_only_start {
                continue;
            }
            if !is_among_clocks {
                let question = format!(
                    "\"{}\" may be when a trip began or how long it took: choose with {} or {}",
                    quoted(field.text),
                    flag(TIME, field.text),
                    flag(DURATION, field.text)
                );
                self.doubts.ask(TIME, question);
            }
            self.fields[index].reread(Some(Word::Origin), Word::Time);
        }
    }

    /// A name such as "order pickup time" stands for a booking, or for the pickup of any order.
    fn tell_pickups_from_bookings(&mut self) {
        if self.holder(PICKED_UP).is_some() {
            return;
        }
        for index in
            self.open(|field| field.meaning() == Some(BOOKED_FOR) && !field.name.has(Word::Scheduled))
        {
            let field = &self.fields[index];
            let is_off = |step_s| mostly(&field.moments, |moment| !moment.is_multiple_of(step_s));
            let is_order = |other: &&Field<'a>| matches!(other.subject, Some(Word::Request | Word::Booking));
            let follows_order =
                self.fields.iter().filter(is_order).any(|order| order.is_shortly_before(field));
            if is_off(60.0) || follows_order && is_off(BOOKING_STEP_S) {
                self.fields[index].reread(Some(Word::Origin), Word::Time);
            }
        }
    }

    /// A recorded time that no drive can have is not read. The user decides on it, unless the file has another.
    fn exclude_impossible_times(&mut self) {
        let mut excluded = Vec::new();
        for role in [DROPPED, DURATION] {
            for index in self.open(|field| field.meaning() == Some(role)) {
                let field = &self.fields[index];
                let spans_s = match self.start() {
                    Some(start) if role == DROPPED => start.spans_to(field),
                    None if role == DROPPED => continue,
                    _ => self.seconds(field),
                };
                let is_impossible = match self.judge(&spans_s) {
                    Evidence::Refuted => true,
                    Evidence::Slow => role == DROPPED && self.are_drives_on_other_clock(&spans_s),
                    _ => false,
                };
                if is_impossible {
                    self.fields[index].is_excluded = true;
                    excluded.push((role, self.fields[index].text));
                }
            }
        }
        if self.holder(DROPPED).is_none() && self.holder(DURATION).is_none() {
            for (role, column) in excluded {
                let doubt = "would make most trips end before they begin, or have no car's speed";
                self.doubts.ask_whether(role, column, doubt);
            }
        }
    }

    /// Whether spans that are too long for drives become drives once an offset between two clocks is taken off.
    fn are_drives_on_other_clock(&self, spans_s: &[Option<f64>]) -> bool {
        let usual_s = median(spans_s.iter().flatten().copied()).unwrap_or_default();
        let offset_s = (usual_s / CLOCK_STEP_S).floor() * CLOCK_STEP_S;
        let drives_s: Vec<_> = spans_s.iter().map(|span| Some((*span)? - offset_s)).collect();
        let early = drives_s.iter().flatten().filter(|seconds| **seconds < 0.0).count();
        usual_s > OFFSET_MAX_S + CLOCK_STEP_S
            || early * EARLY_DRIVES_DIVISOR < drives_s.len() && self.judge(&drives_s) >= Evidence::Possible
    }

    /// Fares grow with distances too, so a plain number needs a word for time in its name, and none for money.
    fn find_unnamed_duration(&mut self) {
        if self.choice(DURATION).is_some() || self.holder(DURATION).is_some() {
            return;
        }
        let is_unknown = |field: &Field<'a>| {
            let is_unknown =
                field.name.known == Known::Partly || field.meaning().is_none() && field.kind == Kind::Number;
            is_unknown && field.name.known != Known::Exact && !field.name.is_other_quantity
        };
        for index in self.open(is_unknown) {
            let field = &self.fields[index];
            let is_candidate = field.name.has(Word::Time)
                || field.name.has(Word::Duration)
                || field.kind == Kind::TimeOfDay
                || field
                    .mostly(|cell| matches!(WrittenDuration::read(cell), Some(WrittenDuration::Exact(_))));
            if !is_candidate && !field.speaks_of_time() {
                continue;
            }
            let evidence = self.judge(&self.seconds(field));
            let is_confirmed = evidence == Evidence::Confirmed;
            let is_only = self.holder(DROPPED).is_none() && self.holder(DURATION).is_none();
            if is_confirmed && is_only && is_candidate {
                self.adopt(index, DURATION, (None, Word::Duration));
                continue;
            }
            if is_confirmed && is_only {
                self.doubts.ask_whether(DURATION, field.text, "looks like a driving time");
            } else if evidence >= Evidence::Possible && self.contradicts_drives(field) {
                self.doubts.ask_whether(
                    DURATION,
                    field.text,
                    "looks like a driving time, and contradicts the other times",
                );
            }
            self.fields[index].is_excluded = is_confirmed;
        }
    }

    /// Whether a field's durations differ from the driving times that count, which may include a wait.
    fn contradicts_drives(&self, field: &Field<'a>) -> bool {
        let span = || Some(self.start()?.differences_to(self.holder(DROPPED)?));
        let counted_s = self.holder(DURATION).map(|duration| self.seconds(duration)).or_else(span);
        mostly(&gaps_s(&counted_s.unwrap_or_default(), &self.seconds(field)), |gap_s| gap_s > ROUNDING_S)
    }

    /// The drive is the shortest span between two times that grows with the distance. A delay grows with it too, so the
    /// drive does not begin where another ends, and lasts until the later of two arrivals.
    fn find_unnamed_drive(&mut self) {
        let candidates = |role, may_be: &dyn Fn(&Field<'a>) -> bool| match self.holder(role) {
            Some(holder) => vec![holder.index],
            None if self.choice(role).is_some() => Vec::new(),
            None => self
                .fields
                .iter()
                .filter(|field| field.is_clock() && may_be(field) && !self.is_variant(field))
                .map(|field| field.index)
                .collect(),
        };
        let is_unknown = |field: &Field<'a>| field.name.known == Known::Partly || !field.is_named_as_time();
        let starts = candidates(PICKED_UP, &|field| matches!(field.subject, None | Some(Word::Origin)));
        let ends = candidates(DROPPED, &|field| is_unknown(field) && !field.name.has(Word::Scheduled));
        let length_s = |(start, end): (usize, usize)| {
            let spans_s = self.fields[start].spans_to(&self.fields[end]);
            let length_s = median(spans_s.iter().flatten().copied())?;
            (self.judge(&spans_s) == Evidence::Confirmed).then_some((length_s as u64, start, end))
        };
        let pairs = starts.iter().flat_map(|start| ends.iter().map(|end| (*start, *end)));
        let drives: Vec<(u64, usize, usize)> = pairs.filter_map(length_s).collect();
        let whole = drives.iter().filter(|(_, start, _)| drives.iter().all(|(.., end)| end != start));
        let Some(&(_, start, first_end)) = whole.min() else { return };
        let later_end = drives.iter().filter(|(_, start, _)| *start == first_end).min().map(|(.., end)| *end);
        let end = later_end.unwrap_or(first_end);
        if end != first_end {
            self.doubts.ask_which(DROPPED, self.fields[end].text, self.fields[first_end].text);
        }
        for (index, role, subject) in [(start, PICKED_UP, Word::Origin), (end, DROPPED, Word::Destination)] {
            if self.open(is_unknown).contains(&index) {
                self.adopt(index, role, (Some(subject), Word::Time));
            }
        }
    }

    /// Whether a time's name is that of another with a further word, as "planned arrival" is beside "arrival".
    fn is_variant(&self, field: &Field<'a>) -> bool {
        let words = whole_words(field.text);
        let is_plain = |other: &Field<'a>| {
            let plain = whole_words(other.text);
            !plain.is_empty() && plain.len() < words.len() && words.ends_with(&plain)
        };
        let mut unknown =
            self.fields.iter().filter(|other| other.is_clock() && other.name.known == Known::Partly);
        field.name.known == Known::Partly && unknown.any(is_plain)
    }

    fn adopt(&mut self, index: usize, role: &str, (subject, what): (Option<Word>, Word)) {
        let field = &mut self.fields[index];
        field.reread(subject, what);
        self.doubts.warn(format!(
            "\"{}\" is read as {role} for its values alone; {} turns that off",
            quoted(field.text),
            flag(role, "")
        ));
    }

    /// The duration counts before the arrival, unless the two differ and the values speak for the arrival.
    fn compare_duration_with_arrival(&mut self) {
        let (Some(start), Some(end), Some(duration)) =
            (self.holder(PICKED_UP), self.holder(DROPPED), self.holder(DURATION))
        else {
            return;
        };
        let spans_s = start.spans_to(end);
        let durations_s = self.seconds(duration);
        let is_rounded = mostly(&end.moments, |moment| moment.is_multiple_of(BOOKING_STEP_S));
        if is_rounded
            || self.choice(DURATION).is_some()
            || !mostly(&gaps_s(&spans_s, &durations_s), |gap_s| gap_s > SAME_DURATION_S)
        {
            return;
        }
        if self.judge(&spans_s) > self.judge(&durations_s) {
            self.fields[duration.index].is_excluded = true;
        } else {
            let doubt = format!("gives other driving times than \"{}\"", quoted(end.text));
            self.doubts.ask_whether(DURATION, duration.text, &doubt);
        }
    }

    fn check_order_before_pickup(&mut self) {
        let Some(pickup) = self.holder(PICKED_UP) else { return };
        for index in self.open(|field| field.subject == Some(Word::Request) && field.is_clock()) {
            let order = &self.fields[index];
            if mostly(&order.spans_to(pickup), |seconds| seconds < -SAME_DURATION_S) {
                self.doubts.ask_which(TIME, order.text, pickup.text);
                self.fields[index].is_excluded = true;
                return;
            }
        }
    }
}

/// For each row, how far two of its driving times differ.
fn gaps_s(left_s: &[Option<f64>], right_s: &[Option<f64>]) -> Vec<Option<f64>> {
    left_s.iter().zip(right_s).map(|(left, right)| Some(((*left)? - (*right)?).abs())).collect()
}
