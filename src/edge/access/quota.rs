//! How much a workspace may have rendered, minutes of video, finished in the last thirty days
//! or admitted and under way; and how much it may keep, bytes in the store. The render that
//! crosses a line is still made, unless the quota is strict.

use std::collections::BTreeMap;

use cluster::State;
use cluster::model::{Day, LogTime};
use framelane_timeline::speech::PROVIDER_CHARACTERS;

use super::cost::Cost;
use crate::context::Shared;
use crate::error::{ApiError, Code};
use crate::store::Purpose;

/// Days that a quota is for, today included.
pub(crate) const DAYS: u32 = 30;

pub(super) const MILLIS_PER_MINUTE: u64 = 60_000;

/// What workspaces may have rendered and may keep. 0 is no limit, in all of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Quota {
    /// Minutes of video in thirty days.
    pub render_minutes: u64,
    /// Bytes of uploads, imports and finished videos.
    pub bytes: u64,
    /// Characters of speech providers in thirty days.
    pub provider_characters: u64,
    /// Whether a request that would cross the minutes or the characters is rejected.
    pub strict: bool,
    /// What is otherwise for particular workspaces.
    pub workspaces: BTreeMap<String, WorkspaceQuota>,
}

/// What is otherwise for one workspace.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WorkspaceQuota {
    /// Minutes of video in thirty days.
    pub render_minutes: Option<u64>,
    /// Bytes.
    pub bytes: Option<u64>,
    /// Characters of speech providers in thirty days.
    pub provider_characters: Option<u64>,
}

/// The quotas that apply to one workspace. `None` is unlimited.
#[derive(Debug)]
pub(crate) struct EffectiveQuota {
    pub(crate) render_minutes: Option<u64>,
    pub(crate) bytes: Option<u64>,
    pub(crate) provider_characters: Option<u64>,
    /// Whether the minutes or characters are limited, and strictly.
    pub(crate) strict: bool,
}

impl Shared {
    /// The workspace's quotas: an operator's overrides, or else the settings.
    pub(crate) fn quota_of(&self, workspace: &str) -> EffectiveQuota {
        let settings = &self.config().quota;
        let overrides = self.state().quota_overrides(workspace);
        let limit =
            |own: Option<u64>, setting: Option<u64>| own.or(setting).filter(|limit| *limit > 0);
        let render_minutes = limit(overrides.render_minutes, settings.minutes_of(workspace));
        let provider_characters = limit(
            overrides.provider_characters,
            settings.characters_of(workspace),
        );
        EffectiveQuota {
            render_minutes,
            bytes: limit(overrides.bytes, settings.bytes_of(workspace)),
            provider_characters,
            strict: settings.strict && (render_minutes.is_some() || provider_characters.is_some()),
        }
    }

    /// Whether the minutes of any workspace may be limited.
    pub(super) fn limits_minutes(&self) -> bool {
        let settings = &self.config().quota;
        let mut workspaces = settings.workspaces.values();
        settings.render_minutes > 0
            || workspaces.any(|own| own.render_minutes > Some(0))
            || self.state().has_minutes_override()
    }
}

impl EffectiveQuota {
    /// Whether `cost` would be rejected even if the workspace had used nothing.
    pub(crate) fn never_admits(&self, cost: Cost) -> bool {
        let minutes = self.render_minutes.unwrap_or(u64::MAX);
        let characters = self.provider_characters.unwrap_or(u64::MAX);
        self.strict
            && (cost.millis > minutes.saturating_mul(MILLIS_PER_MINUTE)
                || cost.provider_characters > characters)
    }

    /// A 402 if the `used` characters leave no room for `cost` within `limit`.
    pub(super) fn admit_characters(
        &self,
        limit: u64,
        used: u64,
        cost: Cost,
    ) -> Result<(), ApiError> {
        let left = limit.saturating_sub(used);
        let needed = cost.provider_characters;
        let message = if self.strict && needed > left {
            format!(
                "Speech quota exceeded: the request needs {needed} provider characters, and {left} of the \
                 workspace's {limit} per {DAYS} days are left."
            )
        } else if left == 0 {
            format!(
                "Speech quota exceeded: the workspace's {limit} provider characters per {DAYS} days are spoken or in progress."
            )
        } else {
            return Ok(());
        };
        Err(ApiError::new(Code::QuotaExceeded, message))
    }

    /// A 402 if `used_millis` leave no room for `cost` within `minutes`.
    pub(super) fn admit_minutes(
        &self,
        minutes: u64,
        used_millis: u64,
        cost: Cost,
    ) -> Result<(), ApiError> {
        let left = minutes
            .saturating_mul(MILLIS_PER_MINUTE)
            .saturating_sub(used_millis);
        let message = if self.strict && cost.millis > left {
            format!(
                "Render quota exceeded: the request needs {} seconds of video, and {} seconds of the \
                 workspace's {minutes} minutes per {DAYS} days are left.",
                cost.millis as f64 / 1000.0,
                left as f64 / 1000.0
            )
        } else if left == 0 {
            format!(
                "Render quota exceeded: the workspace's {minutes} minutes of video per {DAYS} days \
                 are rendered or in progress."
            )
        } else {
            return Ok(());
        };
        Err(ApiError::new(Code::QuotaExceeded, message))
    }
}

impl Quota {
    /// The minutes of `workspace`; none: no limit.
    fn minutes_of(&self, workspace: &str) -> Option<u64> {
        let own = self.workspaces.get(workspace);
        let own = own.and_then(|own| own.render_minutes);
        Some(own.unwrap_or(self.render_minutes)).filter(|minutes| *minutes > 0)
    }

    /// The provider characters of `workspace`; none: no limit.
    fn characters_of(&self, workspace: &str) -> Option<u64> {
        let own = self.workspaces.get(workspace);
        let own = own.and_then(|own| own.provider_characters);
        Some(own.unwrap_or(self.provider_characters)).filter(|characters| *characters > 0)
    }

    /// The bytes of `workspace`; none: no limit.
    fn bytes_of(&self, workspace: &str) -> Option<u64> {
        let own = self.workspaces.get(workspace);
        let own = own.and_then(|own| own.bytes);
        Some(own.unwrap_or(self.bytes)).filter(|bytes| *bytes > 0)
    }
}

/// Whether the workspace may add to a disk that is short of room: not one that keeps more than
/// its equal share, so that the files of one never take the room of others' renders. The shares
/// are of all that the store takes: fetched sources are in no workspace's record, and whoever
/// keeps most of what is recorded must not be refused for them. Close to the mark at which renders
/// stop, a workspace that has nothing yet is counted as well: also one that is alone leaves it
/// some room.
///
/// # Errors
/// 503 `storage_full` when it may not.
pub(super) fn within_share(edge: &Shared, workspace: &str) -> Result<(), ApiError> {
    if edge.parts.store.admit(Purpose::Source, 0).is_ok() {
        return Ok(());
    }
    // Measured at the start, in a moment: until then nobody is refused.
    let Some(used) = edge.parts.store.used() else {
        return Ok(());
    };
    let state = edge.state();
    let kept = state.held_by_workspace(artifacts_before(edge));
    let own = kept.get(workspace).copied().unwrap_or(0);
    let recorded = kept.values().copied().fold(0, u64::saturating_add);
    let all = recorded.max(used);
    let is_close = edge.parts.store.admit(Purpose::LastShare, 0).is_err();
    if has_share(own, all, kept.len(), is_close) {
        return Ok(());
    }
    let message = format!(
        "Disk space is low, and the workspace uses {own} of the {all} stored bytes, more than an \
         equal share of {} workspaces.",
        kept.len()
    );
    Err(ApiError::new(Code::StorageFull, message))
}

/// Whether a workspace that keeps `own` of `all` bytes, among `workspaces` that keep any, keeps no
/// more than an equal share; with one more that has nothing yet if `leaves_one`.
fn has_share(own: u64, all: u64, workspaces: usize, leaves_one: bool) -> bool {
    let shares = workspaces as u64 + u64::from(leaves_one);
    own.saturating_mul(shares) <= all
}

/// Bytes that the workspace keeps.
pub(super) fn stored(edge: &Shared, state: &State, workspace: &str) -> u64 {
    state.stored_bytes(workspace, artifacts_before(edge))
}

/// Files of renders that ended before this are gone.
pub(crate) fn artifacts_before(edge: &Shared) -> LogTime {
    let artifacts = edge.artifact_retention().as_millis();
    let artifacts = u64::try_from(artifacts).unwrap_or(u64::MAX);
    LogTime(edge.now().0.saturating_sub(artifacts))
}

/// Milliseconds of video that the workspace had rendered in the days that a quota is for.
pub(super) fn finished_millis(state: &State, now: LogTime, workspace: &str) -> u64 {
    let first = first_day(Day::of(now), DAYS);
    state.usage_since(workspace, first).output_millis
}

/// Characters that providers have spoken for the workspace in the days that a quota is for.
pub(crate) fn spoken_characters(state: &State, now: LogTime, workspace: &str) -> u64 {
    let counters = state.counters_since(workspace, first_day(Day::of(now), DAYS));
    counters.get(&PROVIDER_CHARACTERS).copied().unwrap_or(0)
}

/// A 402 if `seconds` more of video would exceed the workspace's quota.
pub(crate) fn within_minutes(edge: &Shared, workspace: &str, seconds: f64) -> Result<(), ApiError> {
    let Some(minutes) = edge.quota_of(workspace).render_minutes else {
        return Ok(());
    };
    let left = minutes
        .saturating_mul(MILLIS_PER_MINUTE)
        .saturating_sub(finished_millis(&edge.state(), edge.now(), workspace));
    let left = left as f64 / 1000.0;
    if seconds > left || left == 0.0 {
        let message = format!(
            "Render quota exceeded: the batch needs at least {seconds:.0} seconds of video, and {left:.0} are left."
        );
        return Err(ApiError::new(Code::QuotaExceeded, message));
    }
    Ok(())
}

/// The first of `days` days of which `today` is the last.
pub(crate) fn first_day(today: Day, days: u32) -> Day {
    Day(today.0.saturating_sub(days.saturating_sub(1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_workspace_of_its_own_overrides_the_rest() {
        let own = |render_minutes, bytes| WorkspaceQuota {
            render_minutes,
            bytes,
            provider_characters: None,
        };
        let quota = Quota {
            render_minutes: 10,
            bytes: 1000,
            provider_characters: 0,
            strict: false,
            workspaces: BTreeMap::from([
                ("big".to_owned(), own(Some(500), None)),
                ("free".to_owned(), own(Some(0), Some(0))),
            ]),
        };
        assert_eq!(quota.bytes_of("any"), Some(1000));
        assert_eq!(quota.bytes_of("big"), Some(1000));
        assert_eq!(quota.bytes_of("free"), None);
        assert_eq!(Quota::default().bytes_of("any"), None);
        assert_eq!(quota.minutes_of("any"), Some(10));
        assert_eq!(quota.minutes_of("big"), Some(500));
        assert_eq!(quota.minutes_of("free"), None);
        assert_eq!(Quota::default().minutes_of("any"), None);
    }

    #[test]
    fn on_a_disk_short_of_room_those_with_most_stop_and_near_its_end_also_one_that_is_alone() {
        let cases = [
            // Own, all, workspaces; whether it has its share, and whether near the end.
            (100, 100, 1, true, false),
            (99, 100, 2, false, false),
            (1, 100, 2, true, true),
            (50, 100, 2, true, false),
            (33, 100, 2, true, true),
            (0, 100, 1, true, true),
            (0, 0, 0, true, true),
        ];
        for (own, all, workspaces, before, near) in cases {
            let found = [false, true].map(|near| has_share(own, all, workspaces, near));
            assert_eq!(found, [before, near], "{own} of {all} of {workspaces}");
        }
    }

    #[test]
    fn thirty_days_are_today_and_twenty_nine_before() {
        assert_eq!(first_day(Day(100), 30), Day(71));
        assert_eq!(first_day(Day(100), 1), Day(100));
        assert_eq!(first_day(Day(3), 30), Day(0));
    }
}
