use hailmesh_sdk::prelude::*;

#[test]
fn a_job_outlasts_a_crash() {
    let city = City::grid().drivers(0).riders_per_hour(60.0).minutes(30);
    let report = OpenCity::run(&city, async |city| {
        let (network, stand) = (city.network(), "40.018,-73.965".parse()?);
        // Riders cancel a car that is too far, so this one takes only those within five minutes.
        let start = || Driver::at(stand).home("car").set("policy.pickup_max_ms", 300_000).start(&network);
        let car = start().await?;
        let agreed = car.next_job().await?;

        city.crash(&car).await;
        let job = start().await?.next_job().await?;
        assert_eq!(job.id(), agreed.id());

        city.drive(&job, job.pickup().await?).await;
        job.arrive().await?;
        job.board(city.passenger(&job).await?.code).await?;
        for place in job.route().await? {
            city.drive(&job, place).await;
        }
        job.complete().await?;
        assert!(job.ended().await?.signed.is_some());
        Ok(())
    });
    report.assert_sound();
    assert_eq!(report.by_rule()["application"].rides, 1);
}
