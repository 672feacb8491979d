// Reads the site's map for the viewer of a live link. It leaves the app's own choice of a map as it is.
import { instantiate, serveApi } from "./messages.js";
import { pieces } from "./pieces.js";
import { townOf } from "./town.js";

/** The map wants one for its estimates, which a viewer does not use. */
const SPEED_KMH = 25;

async function open() {
  const [glue, { map_manifest: hash }] = await Promise.all([instantiate(), townOf("")]);
  if (hash) pieces.fetch(hash);
  const manifest = hash ? await pieces.read(hash) : undefined;
  return glue.WebMap.open(manifest && new Uint8Array(manifest), pieces, SPEED_KMH);
}

const opened = open();
serveApi(async (...call) => (await opened).call(...call));
