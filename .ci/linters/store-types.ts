// Fails to compile if `any` is anywhere in the app's store, whether it is written or inferred.
import type * as store from "../../crates/hailmesh-app/web/store.js";

/** The paths below `T` that have the type `any`. The depth ends types that contain themselves. */
type AnyPaths<T, Path extends string, Depth extends unknown[] = []> = 0 extends 1 & T
  ? Path
  : Depth["length"] extends 8
    ? never
    : T extends (...given: infer Given) => infer Result
      ? AnyPaths<Given[number] | Result, `${Path}()`, [...Depth, 0]>
      : T extends readonly (infer Item)[]
        ? AnyPaths<Item, `${Path}[]`, [...Depth, 0]>
        : T extends object
          ? { [Key in keyof T & string]: AnyPaths<T[Key], `${Path}.${Key}`, [...Depth, 0]> }[keyof T & string]
          : never;

type None<Paths extends never> = Paths;

export type TheStoreHasNoAny = None<AnyPaths<typeof store, "store">>;

// @ts-expect-error: the check finds a seeded one.
export type Seeded = None<AnyPaths<{ ride: { steps?: { at: any }[] } | null }, "store">>;
