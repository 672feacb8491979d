use hailmesh_sdk::{Error, prelude::*};

/// Takes a job from the pickup to its end. `code` is ready when the passenger has given it.
pub(crate) async fn serve(
    job: &Job,
    code: impl Future<Output = String>,
    toll: Amount,
) -> Result<Ending, Error> {
    job.arrive().await?;
    tokio::select! {
        biased;
        code = code => {
            job.board(code).await?;
            job.complete_with(Completion { extra: Some(toll), ..Completion::default() }).await?;
        }
        // It also returns when the rider cancels.
        _ = job.no_show() => {}
    }
    job.ended().await
}
