//! One order, from the account to the certificate (RFC 8555), with the challenge TLS-ALPN-01.

use std::sync::Arc;

use instant_acme::{
    Account, AuthorizationStatus, ChallengeStatus, ChallengeType, Error, Identifier, Key, NewOrder, Order,
    OrderStatus, RetryPolicy,
};
use rcgen::{CertificateParams, CustomExtension, DistinguishedName, KeyPair};
use tokio_rustls::rustls::crypto::aws_lc_rs::sign::any_ecdsa_type;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::sign::CertifiedKey;

use super::{ORDER_TIMEOUT, Renewal};

const POLL_POLICY: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(ORDER_TIMEOUT);
/// The problems in which the authority could not reach this site.
const UNREACHABLE_PROBLEMS: [&str; 4] = [":connection", ":dns", ":tls", ":unauthorized"];

/// Returns the new key and its chain as PEM.
pub(super) async fn place(renewal: &Renewal, account_key: &[u8]) -> Result<Vec<u8>, Error> {
    let key = (Key::from_pkcs8_der(account_key.into())?, PrivateKeyDer::Pkcs8(account_key.to_vec().into()));
    let account = Account::builder_with_http(Box::new(renewal.client.clone()));
    let (account, _credentials) = account.create_from_key(key, renewal.directory.clone()).await?;
    let mut order = account.new_order(&NewOrder::new(&[Identifier::Dns(renewal.host.clone())])).await?;
    answer_challenges(renewal, &mut order).await?;
    if order.poll_ready(&POLL_POLICY).await? != OrderStatus::Ready {
        return Err(refusal(&mut order).await?);
    }
    let mut request = CertificateParams::new([renewal.host.clone()]).map_err(other)?;
    request.distinguished_name = DistinguishedName::new();
    let key = KeyPair::generate().map_err(other)?;
    let request = request.serialize_request(&key).map_err(other)?;
    order.finalize_csr(request.der()).await?;
    let chain = order.poll_certificate(&POLL_POLICY).await?;
    Ok(format!("{}\n{chain}", key.serialize_pem()).into_bytes())
}

/// What the log says of a failed order.
pub(super) fn explain(error: Error) -> String {
    match error {
        Error::Api(problem) => {
            let kind = problem.r#type.unwrap_or_default();
            let is_unreached = UNREACHABLE_PROBLEMS.iter().any(|end| kind.ends_with(end));
            let hint = "; the name must lead to this machine, and its port must be open";
            let detail = problem.detail.unwrap_or_default();
            format!("the authority says: {detail} ({kind}){}", if is_unreached { hint } else { "" })
        }
        Error::Timeout(_) => stalled(),
        other => other.to_string(),
    }
}

pub(super) fn stalled() -> String {
    format!("the authority has not finished the order within {} minutes", ORDER_TIMEOUT.as_secs() / 60)
}

/// Asks once for each validation: an authority refuses a second request while the first is under way.
async fn answer_challenges(renewal: &Renewal, order: &mut Order) -> Result<(), Error> {
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization?;
        if authorization.status != AuthorizationStatus::Pending {
            continue;
        }
        let challenge = authorization.challenge(ChallengeType::TlsAlpn01);
        let mut challenge = challenge.ok_or(Error::Unsupported("the challenge TLS-ALPN-01"))?;
        let answer = challenge_certificate(&renewal.host, challenge.key_authorization().digest().as_ref())?;
        renewal.resolver.served().challenge = Some(Arc::new(answer));
        if challenge.status == ChallengeStatus::Pending {
            challenge.set_ready().await?;
        }
    }
    Ok(())
}

fn challenge_certificate(host: &str, digest: &[u8]) -> Result<CertifiedKey, Error> {
    let mut params = CertificateParams::new([host.to_owned()]).map_err(other)?;
    params.custom_extensions = vec![CustomExtension::new_acme_identifier(digest)];
    let key = KeyPair::generate().map_err(other)?;
    let certificate = params.self_signed(&key).map_err(other)?;
    let key = any_ecdsa_type(&PrivateKeyDer::Pkcs8(key.serialize_der().into())).map_err(other)?;
    Ok(CertifiedKey::new(vec![certificate.der().clone()], key))
}

/// Why an order is invalid, if only its challenge says so.
async fn refusal(order: &mut Order) -> Result<Error, Error> {
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization?;
        let challenges = &authorization.refresh().await?.challenges;
        if let Some(problem) = challenges.iter().find_map(|challenge| challenge.error.clone()) {
            return Ok(problem.into());
        }
    }
    Ok(other("the authority has refused the order, and gives no reason"))
}

fn other(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Error {
    Error::Other(error.into())
}
