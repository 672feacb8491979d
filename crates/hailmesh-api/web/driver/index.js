export { driveScreen } from "../drive.js";
