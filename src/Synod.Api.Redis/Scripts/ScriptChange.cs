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

    public static CommandSpec[] All =>
    [
        new CommandSpec("run", -4, false, Execute, KeyPlaces.None) { IsInternal = true, ReadsTimeToLiveFrom = 0 }
            .UnknownToReleases(),
    ];

    /// <summary>Members of 0.1.0 forward their scripts as eval. These keep the numbers of Lua 5.4.</summary>
    public static CommandSpec OfFirstRelease =>
        new("eval", -3, false, Execute, KeyPlaces.None) { IsInternal = true, ReadsTimeToLiveFrom = 0 };

    public static bool HasPermissions(Arguments change) => change.Is(0, "RUN"u8);

    private static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (CompiledScript.Of(arguments[1], !HasPermissions(arguments), out var error) is not { } script)
        {
            // A transaction can repeat the script, and the compiler has read up to all of it.
            register.Work.Spend(Math.Min(WorkBudget.StepsMax / 2, 1000L * arguments[1].Length));
            ScriptAnswer.WriteError(error!, reply);
            return;
        }
        register.Work.Spend(script.Chunk.Bytes / CompiledBytesPerStep);
        var before = register.Copy();
        if (!new ScriptRun(register, arguments, script).TryRun(arguments, reply))
        {
            register.Restore(before);
        }
    }
}
