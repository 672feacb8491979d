// Seeded drives with noise, gaps and wrong turns, in simulated time. guidance.py runs this in a driver's page.
window.drives = async (centre, count) => {
  const { Guide } = await import("/app/guidance/guide.js");
  const { Course } = await import("/app/guidance/course.js");
  const { askNode, pointParameter } = await import("/app/client.js");
  const { metres } = await import("/app/distance.js");
  const SPEED_M_PER_S = 10;
  const NOISE_M = 5;

  let seed = 1;
  const random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  const normal = () => Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random());
  const moved = ({ lat, lon }, [east, north]) => ({
    lat: lat + north / 111_195,
    lon: lon + east / 111_195 / Math.cos((lat * Math.PI) / 180),
  });
  const anywhere = () => moved(centre, [random() * 5_000 - 2_500, random() * 5_000 - 2_500]);
  const steps = async (from, to, heading) => {
    const query = { from: pointParameter(from), to: pointParameter(to), heading: heading && Math.round(heading) };
    return (await askNode("GET /v1/route", { query: { ...query, moving: true, steps: true } })).steps;
  };
  const pointAt = (course, atM) => course.project(centre, atM, atM)[0];
  const seen = { km: 0, manoeuvres: 0, unannounced: 0, needlessRoutes: 0, lost: 0, secondsToNewRoute: [] };

  /** The fixes of a car on a course. Errors drift; every second phone tells neither speed nor heading. */
  function* fixes(course, drive) {
    let error = [0, 0];
    for (let second = 0, atM = 0; atM < course.lengthM; second++) {
      const [car, speed] = [pointAt(course, atM), second % 70 < 60 ? SPEED_M_PER_S : 0];
      error = error.map(one => 0.8 * one + 0.6 * NOISE_M * normal());
      const [isInGap, isOutlier] = [second % 150 >= 130, second % 47 === 46];
      const motion = { speed, heading: speed ? (car.heading + 360 + 10 * normal()) % 360 : NaN };
      const fix = { ...moved(car, isOutlier ? [60, 60] : error), at: second * 1_000, accuracy: 2 * NOISE_M };
      if (!isInGap) yield { atM, car, fix: { ...fix, ...(drive % 2 ? motion : { speed: null, heading: null }) } };
      atM += speed;
    }
  }

  function obey(route, drive) {
    const [guide, announced] = [new Guide(), new Set()];
    const all = [...fixes(new Course(route), drive)];
    guide.move(all[0].fix);
    guide.setRoute(route);
    for (const { atM, fix } of all) {
      guide.move(fix);
      if (guide.needsRoute(fix.at)) return seen.needlessRoutes++;
      const due = guide.takeAnnouncement();
      for (const one of due?.isNow ? [due.next, due.following] : []) if (one?.atM >= atM) announced.add(one);
    }
    const wasInSight = one => all.filter(({ atM }) => atM < one.atM && atM > one.atM - 50).length > 3;
    const due = guide.course.manoeuvres.filter(one => wasInSight(one) && one.maneuver.type !== "exit roundabout");
    seen.km += guide.course.lengthM / 1_000;
    seen.manoeuvres += due.length;
    seen.unannounced += due.filter(one => !announced.has(one)).length;
    seen.lost += Math.abs(guide.doneM - all.at(-1).atM) > 50;
  }

  /** The car drives elsewhere. The seconds with a fix count from when it is 40 m from its route. */
  function stray(route, otherRoute, drive) {
    const guide = new Guide();
    let seconds = 0;
    for (const { car, fix } of fixes(new Course(otherRoute), drive)) {
      guide.move(fix);
      if (!guide.course) guide.setRoute(route);
      seconds += guide.course.project(car, 0, Infinity).every(one => one.awayM > 40);
      if (guide.needsRoute(fix.at)) break;
    }
    seen.secondsToNewRoute.push(seconds);
  }

  for (let drive = 0; drive < count;) {
    const [from, to, elsewhere] = [anywhere(), anywhere(), anywhere()];
    if (Math.min(metres(from, to), metres(from, elsewhere)) < 1_000) continue;
    const route = await steps(from, to);
    const otherRoute = route.length ? await steps(from, elsewhere, route[0].maneuver.bearing_after) : [];
    if (!otherRoute.length) continue;
    obey(route, drive);
    stray(route, otherRoute, drive++);
  }
  return seen;
};
