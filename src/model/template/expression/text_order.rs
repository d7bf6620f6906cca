//! Finds dates and durations in text that an expression has ordered against time.

use std::cell::LazyCell;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use minijinja::{State, Value};

use super::calendar::Calendar;
use super::context::calendar;
use super::dates::{self, Order};
use super::times;
use crate::template::notation;

/// For one expansion. The checks cost no fuel, so that a warning cannot fail a template.
const MAX_PAIRS: usize = 20_000;

#[derive(Debug, Default)]
pub(in crate::template) struct TextOrderLint {
    checked_pairs: AtomicUsize,
    message: Mutex<Option<String>>,
}

impl TextOrderLint {
    /// Runs another check of dates within the same budget.
    pub(super) fn run(&self, check: impl FnOnce() -> Option<String>) {
        if self.checked_pairs.fetch_add(1, Ordering::Relaxed) < MAX_PAIRS
            && let Some(found) = check()
            && let Ok(mut message) = self.message.lock()
        {
            *message = Some(found);
        }
    }

    /// Records a warning that the template itself gives.
    pub(super) fn set(&self, warning: String) {
        if let Ok(mut message) = self.message.lock() {
            *message = Some(warning);
        }
    }

    /// The warning of the last expression.
    pub(in crate::template) fn take(&self) -> Option<String> {
        self.message.lock().ok()?.take()
    }
}

/// Checks pairs whose first value has been ordered before the second.
pub(super) fn check<'a>(
    state: &State<'_, '_>,
    pairs: impl Iterator<Item = [&'a Value; 2]>,
    order: Option<Order>,
) {
    let calendar = calendar(state);
    let lint = &calendar.lint;
    let pairs: Vec<_> = pairs
        .filter_map(|[low, high]| Some([candidate(low)?, candidate(high)?]))
        .take_while(|_| lint.checked_pairs.fetch_add(1, Ordering::Relaxed) < MAX_PAIRS)
        .collect();
    let orders = LazyCell::new(|| dates::possible_orders(pairs.iter().flatten().copied()));
    let is_reversed = |pair: [&str; 2]| {
        are_dates_reversed(&calendar, pair, order)
            .or_else(|| are_times_reversed(pair))
            .unwrap_or_else(|| {
                orders
                    .iter()
                    .any(|order| are_dates_reversed(&calendar, pair, Some(*order)) == Some(true))
            })
    };
    if let Some([low, high]) = pairs.iter().copied().find(|pair| is_reversed(*pair))
        && let Ok(mut message) = lint.message.lock()
    {
        *message = Some(format!(
            "as text, '{low:.40}' comes before '{high:.40}', which is earlier or shorter; to compare by value, give the variable the type date or duration"
        ));
    }
}

fn candidate(value: &Value) -> Option<&str> {
    let text = value.as_str()?;
    (text.len() <= dates::MAX_BYTES && text.contains(char::is_numeric)).then_some(text)
}

fn are_dates_reversed(
    calendar: &Calendar,
    [low, high]: [&str; 2],
    order: Option<Order>,
) -> Option<bool> {
    let instant = |text: &str| Some(calendar.read(text, order).ok()?.instant);
    Some(instant(low)? > instant(high)?)
}

/// As durations, or else as times of day.
fn are_times_reversed([low, high]: [&str; 2]) -> Option<bool> {
    let seconds = |text: &str| notation::elapsed(text)?.as_f64();
    if let Some((low, high)) = seconds(low).zip(seconds(high)) {
        return Some(low > high);
    }
    let clock = |text: &str| times::read(text, Vec::new).filter(|clock| !clock.has_date);
    Some(clock(low)?.nanoseconds > clock(high)?.nanoseconds)
}
