//! A part of a long list.

use serde::{Deserialize, Serialize};

/// Maximum number of items of a page.
const PAGE_SIZE: u32 = 50;

/// At most 50 items of a list.
#[derive(Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Page<T> {
    /// The items.
    pub items: Vec<T>,
    /// Its number, from 1.
    pub page: u32,
    /// How many pages the list has; at least 1.
    pub pages: u32,
    /// How many items the list has.
    pub total: u32,
}

impl<T> Page<T> {
    /// The page nearest to the wanted one, still without items.
    pub(crate) fn nearest(wanted: u32, total: u32) -> Self {
        let pages = total.div_ceil(PAGE_SIZE).max(1);
        Self { items: Vec::new(), page: wanted.clamp(1, pages), pages, total }
    }

    /// That page of a whole list.
    pub(crate) fn of(wanted: u32, all: Vec<T>) -> Self {
        let page = Self::nearest(wanted, all.len().try_into().unwrap_or(u32::MAX));
        let (limit, offset) = page.limit_and_offset();
        Self { items: all.into_iter().skip(offset as usize).take(limit as usize).collect(), ..page }
    }

    pub(crate) const fn limit_and_offset(&self) -> (u32, u32) {
        (PAGE_SIZE, (self.page - 1) * PAGE_SIZE)
    }

    pub(crate) fn with<U>(&self, items: Vec<U>) -> Page<U> {
        Page { items, page: self.page, pages: self.pages, total: self.total }
    }
}
