using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Scripts;

/// <summary>Runs a script as one change of its registers. A script that fails changes nothing.</summary>
internal static class ScriptChange
{
    public const int FirstKey = 3;

    /// <summary>
    /// The name of the change. It has the arguments of EVAL, and then the <see cref="ScriptPermissions"/>.
    /// </summary>
    public static readonly byte[] Name = "run"u8.ToArray();

    /// <summary>
    /// A step compiles this many bytes of code. A known script costs as much, so results do not differ.
    /// </summary>
    private const int CompiledBytesPerStep = 8;

    /// <summary>A transaction compiles this many different scripts only once, however often it runs them.</summary>
    private const int RepeatedScriptsMax = 16;

    public static CommandSpec[] All =>
    [
        new("run", -4, false, Execute, KeyPlaces.None) { IsInternal = true, ReadsTimeToLiveFrom = 0 },
    ];

    private static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (Compile(register, arguments, reply) is not { } script)
        {
            return;
        }
        // The script cannot change the other keys of its transaction, which can have thousands.
        List<RegisterEdit> edits = [register];
        foreach (var index in register.Keys is null ? [] : KeyPlaces.Counted(2).IndexesIn(arguments))
        {
            edits.Add(register.Of(arguments[index]));
        }
        var before = edits.ConvertAll(static edit => edit.Copy());
        if (new ScriptRun(register, arguments, script).TryRun(arguments, reply))
        {
            return;
        }
        for (var i = 0; i < edits.Count; i++)
        {
            edits[i].Restore(before[i]);
        }
    }

    /// <returns>Null if the script has an error, which is the answer then.</returns>
    private static CompiledScript? Compile(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        foreach (var known in register.Scripts)
        {
            if (arguments[1].SequenceEqual(known.Source))
            {
                return known;
            }
        }
        if (CompiledScript.Of(arguments[1], out var error) is not { } script)
        {
            // A transaction can repeat the script, and the compiler has read up to all of it.
            register.Work.Spend(Math.Min(WorkBudget.StepsMax / 2, 1000L * arguments[1].Length));
            ScriptAnswer.WriteError(error!, reply);
            return null;
        }
        register.Work.Spend(script.Chunk.Bytes / CompiledBytesPerStep);
        if (register.Scripts.Count < RepeatedScriptsMax)
        {
            register.Scripts.Add(script);
        }
        return script;
    }
}
