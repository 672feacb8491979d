//! The actions that a user can take in a ride now. Screens and hints offer these, and decide none themselves.

macro_rules! possible_actions {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// Something that the user can do in a ride. A wrong sum or code can still be refused.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum PossibleAction {
            $($(#[$doc])* $variant,)*
        }

        impl PossibleAction {
            /// All actions.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// The action's word in JSON, which is the last part of its path in the API.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

possible_actions! {
    /// Agree to a request, a bill, a claim or a correction.
    Accept = "accept",
    /// Refuse a request, a bill or a correction, or withdraw one's own correction.
    Decline = "decline",
    /// Propose another fare for a request.
    Counter = "counter",
    /// Say that the car is at the pickup.
    Arrive = "arrive",
    /// Type the rider's boarding code.
    Board = "board",
    /// Begin the ride without the code.
    BoardUnconfirmed = "board-unconfirmed",
    /// Say that the passenger is, or was, in this car.
    ConfirmBoarding = "confirm-boarding",
    /// Say that the passenger is not in this car, and never was.
    DenyBoarding = "deny-boarding",
    /// Ask for other stops or another destination.
    Change = "change",
    /// Agree to the rider's change of the route.
    AcceptChange = "accept-change",
    /// Refuse the rider's change of the route.
    DeclineChange = "decline-change",
    /// Send the bill, or another one.
    Complete = "complete",
    /// Take the bill back.
    WithdrawBill = "withdraw-bill",
    /// End the ride without the other side's signature.
    End = "end",
    /// End the ride without its driver, and sign its fixed fare.
    EndAsAgreed = "end-as-agreed",
    /// Stop the search, or end the ride before the boarding.
    Cancel = "cancel",
    /// Leave the car at no cost, so that the order looks for another.
    Leave = "leave",
    /// Claim that the other side did not come.
    NoShow = "no-show",
    /// Record a payment.
    Paid = "paid",
    /// Record that the driver has given money back.
    Refund = "refund",
    /// Sign that the rider has got that money.
    ConfirmRefund = "confirm-refund",
    /// Propose how a billed or ended ride has really ended.
    Correct = "correct",
    /// Replace the record of the payments, or of the refunds.
    CorrectPayment = "correct-payment",
    /// Add a tip to the sum that the rider has signed.
    Tip = "tip",
    /// Rate the other side.
    Rate = "rate",
    /// Dispute the ride in one's own words.
    Dispute = "dispute",
    /// Send a message.
    Message = "messages",
}
