//! Converts the account of a ride to JSON.

use hailmesh_node::wire::{Balance, Movement, RideAccount, Sum};
use hailmesh_types::Money;

use super::values::{sum_json, time};
use crate::schemas::{AccountJson, BalanceJson, MovementJson, SumJson};

pub(crate) fn account_json(account: &RideAccount) -> AccountJson {
    AccountJson {
        owed: account.owed.as_ref().map(signed_sum_json),
        proposals: account.proposals.iter().map(signed_sum_json).collect(),
        excess: account.excess().map(sum_json),
        tip: sum_json(account.tip),
        movements: account.movements.iter().map(movement_json).collect(),
        paid: account.paid().map(sum_json),
        refunded: account.refunded().map(sum_json),
        due: account.due().map(sum_json),
        balance: balance_json(account.balance),
        is_paid: account.is_paid(),
    }
}

pub(crate) fn balance_json(balance: Balance) -> BalanceJson {
    BalanceJson { state: balance.name().to_owned(), sum: balance.amount().map(sum_json) }
}

/// None while the balance is unknown.
pub(crate) fn known_balance_json(balance: Balance) -> Option<BalanceJson> {
    (!balance.is_unknown()).then(|| balance_json(balance))
}

fn signed_sum_json(sum: &Sum) -> SumJson {
    SumJson {
        total: sum_json(sum.total),
        fare: sum_json(sum.fare()),
        extras: sum_json(Money { amount: sum.extras, ..sum.total }),
        took_place: sum.took_place,
        basis: sum.basis.name().to_owned(),
        signers: sum.signers.name().to_owned(),
    }
}

fn movement_json(movement: &Movement) -> MovementJson {
    MovementJson {
        kind: movement.kind.name().to_owned(),
        sum: sum_json(movement.sum),
        method: movement.method.map(|method| method.name().to_owned()),
        at: time(movement.at),
        signers: movement.signers.name().to_owned(),
    }
}
