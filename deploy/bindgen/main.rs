//! `hailmesh-bindgen FILE.wasm FOLDER` does what `wasm-bindgen --target web` does, and builds in a
//! fraction of its time.
#![forbid(unsafe_code)]

use std::error::Error;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let [module, folder] = &arguments[..] else { return Err("expected FILE.wasm FOLDER".into()) };
    let mut bindgen = wasm_bindgen_cli_support::Bindgen::new();
    bindgen.input_path(module).web(true)?.omit_default_module_path(false).remove_producers_section(true);
    Ok(bindgen.out_name("node").generate(folder)?)
}
