// Generated from docs/openapi.json, which describes each field. Do not edit: run `npm run --prefix .ci/linters schema`.

/** The most characters, entries or units of a field. */
export const LIMITS = {
  ComplaintJson: { contact: 100, text: 2000 },
  EnrolmentJson: { colour: 16, licence: 32, model: 32, name: 64, plate: 16 },
  MeJson: { favourites: 20, name: 32, phone: 24, places: 20, recent: 20, seen: 128 },
  ProfileJson: { discount: 1000000000000, precision: 10, seats: 16 },
  VehicleJson: { colour: 16, model: 32, plate: 16 },
};
