//! Random numbers that follow from the seed of a run and the name of a thing, and not from earlier draws.

/// A stream of draws for one thing, such as a message on a link.
#[derive(Debug, Clone, Copy)]
pub struct Draws(u64);

impl Draws {
    /// The draws for the thing that these numbers name.
    pub const fn of(seed: u64, a: u64, b: u64, c: u64) -> Self {
        let mixed = mix(seed ^ mix(a ^ mix(b ^ mix(c.wrapping_add(0x9e37_79b9_7f4a_7c15)))));
        Self(mixed)
    }

    /// The next 64 bits (SplitMix64; Steele, Lea and Flood, OOPSLA 2014).
    pub const fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.0)
    }

    /// Between 0 and 1, 1 excluded.
    #[expect(clippy::cast_precision_loss, reason = "53 bits fit")]
    pub const fn unit(&mut self) -> f64 {
        (self.next() >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// A number between both whose logarithm is evenly spread.
    pub(crate) fn log_uniform(&mut self, least: u32, most: u32) -> u32 {
        (f64::from(least) * (f64::from(most) / f64::from(least)).powf(self.unit())).round() as u32
    }

    /// A standard normal number, by the method of Box and Muller.
    pub(crate) fn normal(&mut self) -> f64 {
        (-2.0 * (1.0 - self.unit()).ln()).sqrt() * (std::f64::consts::TAU * self.unit()).cos()
    }

    /// True with this probability.
    pub fn chance(&mut self, probability: f64) -> bool {
        probability > 0.0 && self.unit() < probability
    }

    /// Between both, ends included.
    pub const fn between(&mut self, least: u32, most: u32) -> u32 {
        let span = most as u64 - least as u64 + 1;
        // The high half of a product: no modulo bias worth speaking of for spans of ms.
        let offset = (((self.next() >> 32) * span) >> 32) as u32;
        least + offset
    }
}

const fn mix(mut bits: u64) -> u64 {
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}
