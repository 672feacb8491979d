//! Lets other workers compile the node's code.
//!
//! Chromium compiles a function at its first call, on the thread that calls it. On a cheap phone that stops the node
//! for up to half a second in its first handshake, and no page can switch it off. But workers share compiled code. So
//! every function gets a guard by which it returns at once, and two exports call all functions with the guard set.

use walrus::ir::Value;
use walrus::{ConstExpr, FunctionBuilder, InstrSeqBuilder, Module, ValType};

/// Each calls its share of the functions; `hailmesh-web/web/messages.js` runs them.
const EXPORTS: [&str; 2] = ["precompile_first", "precompile_second"];

pub(crate) fn add_exports(module: &mut Module) {
    let guard = module.globals.add_local(ValType::I32, true, false, ConstExpr::Value(Value::I32(0)));
    let mut functions = Vec::new();
    for (id, function) in module.funcs.iter_local_mut() {
        let signature = module.types.get(function.ty()).clone();
        let leave = |code: &mut InstrSeqBuilder<'_>| _ = push_zeros(code, signature.results()).return_();
        function.builder_mut().func_body().global_get_at(0, guard).if_else_at(1, None, leave, |_| {});
        functions.push((id, signature));
    }
    for (share, name) in EXPORTS.into_iter().enumerate() {
        let mut builder = FunctionBuilder::new(&mut module.types, &[], &[]);
        let mut code = builder.func_body();
        code.i32_const(1).global_set(guard);
        for (id, signature) in functions.iter().skip(share).step_by(EXPORTS.len()) {
            push_zeros(&mut code, signature.params()).call(*id);
            signature.results().iter().for_each(|_| _ = code.drop());
        }
        code.i32_const(0).global_set(guard);
        module.exports.add(name, builder.finish(Vec::new(), &mut module.funcs));
    }
}

fn push_zeros<'c, 'f>(code: &'c mut InstrSeqBuilder<'f>, types: &[ValType]) -> &'c mut InstrSeqBuilder<'f> {
    types.iter().fold(code, |code, kind| match *kind {
        ValType::I32 => code.i32_const(0),
        ValType::I64 => code.i64_const(0),
        ValType::F32 => code.f32_const(0.0),
        ValType::F64 => code.f64_const(0.0),
        ValType::V128 => code.const_(Value::V128(0)),
        ValType::Ref(kind) => code.ref_null(kind),
    })
}
