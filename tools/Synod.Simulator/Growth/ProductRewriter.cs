using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace Synod.Simulator.Growth;

/// <summary>Makes a copy of an assembly that counts its <see cref="Steps"/>, and stays on one thread.</summary>
internal static class ProductRewriter
{
    public static void Rewrite(string path, Stream copy)
    {
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(AppContext.BaseDirectory);
        using var module = ModuleDefinition.ReadModule(path, new ReaderParameters { AssemblyResolver = resolver });
        var calls = module.ImportReference(typeof(Steps).GetField(nameof(Steps.Calls)));
        var rounds = module.ImportReference(typeof(Steps).GetField(nameof(Steps.LoopRounds)));
        var methods = module.GetTypes().SelectMany(static type => type.Methods);
        foreach (var method in methods.Where(static method => method.RVA != 0)) // The others have no code.
        {
            var body = method.Body;
            var loopStarts = new HashSet<Instruction>();
            foreach (var instruction in body.Instructions)
            {
                KeepOnThread(instruction);
                if (instruction.Operand is Instruction target && target.Offset <= instruction.Offset)
                {
                    loopStarts.Add(target);
                }
            }
            if (loopStarts.Count > 0)
            {
                body.SimplifyMacros(); // Otherwise a short jump might no longer reach its target.
            }
            foreach (var start in loopStarts)
            {
                CountAt(start, body, rounds);
            }
            CountAt(body.Instructions[0], body, calls);
        }
        module.Write(copy);
    }

    /// <summary>Changes the arguments that send work past the <see cref="Apis.CapturedThreadPool"/>.</summary>
    private static void KeepOnThread(Instruction call)
    {
        switch ((call.Operand as MethodReference)?.Name)
        {
            // The last argument is continueOnCapturedContext or preferLocal.
            case "ConfigureAwait" or "QueueUserWorkItem" or "UnsafeQueueUserWorkItem"
                when call.Previous.OpCode == OpCodes.Ldc_I4_0:
                call.Previous.OpCode = OpCodes.Ldc_I4_1;
                break;

            // The argument before the scheduler is TaskCreationOptions.LongRunning.
            case "StartNew" when call.Previous?.Previous is { } options && options.OpCode == OpCodes.Ldc_I4_2:
                options.OpCode = OpCodes.Ldc_I4_0;
                break;
        }
    }

    private static void CountAt(Instruction place, MethodBody body, FieldReference counter)
    {
        // Jumps and exception handlers refer to the instruction, so it becomes the start of the addition.
        var moved = Instruction.Create(OpCodes.Nop);
        moved.OpCode = place.OpCode;
        moved.Operand = place.Operand;
        place.OpCode = OpCodes.Ldsfld;
        place.Operand = counter;
        var index = body.Instructions.IndexOf(place);
        body.Instructions.Insert(++index, Instruction.Create(OpCodes.Ldc_I8, 1L));
        body.Instructions.Insert(++index, Instruction.Create(OpCodes.Add));
        body.Instructions.Insert(++index, Instruction.Create(OpCodes.Stsfld, counter));
        body.Instructions.Insert(++index, moved);
    }
}
