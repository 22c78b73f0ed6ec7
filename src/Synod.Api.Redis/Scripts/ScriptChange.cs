using System.Collections.Concurrent;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Contracts;

namespace Synod.Api.Redis.Scripts;

/// <summary>Runs a script as one change of its registers. A script that fails changes nothing.</summary>
internal static class ScriptChange
{
    public const int FirstKey = 3;

    /// <summary>
    /// The name of the change. It has the arguments of EVAL, and then the <see cref="ScriptPermissions"/>.
    /// </summary>
    public static readonly byte[] Name = "run"u8.ToArray();

    /// <summary>Members of 0.1.0 forward their scripts as eval. These keep the numbers of Lua 5.4.</summary>
    public static readonly KeyCommand[] All =
    [
        new("run", -4, false, Execute, FirstKey)
        {
            IsInternal = true, ReadsTimeToLiveFrom = 0, LinkLevel = LinkLevel.LockExpiry,
        },
        new("eval", -3, false, Execute, FirstKey) { IsInternal = true, ReadsTimeToLiveFrom = 0 },
    ];

    /// <summary>
    /// Interpreters that are not in use. They live as long as the process or are disposed: if the garbage collector ended
    /// one, Lua would call back into objects that no longer exist.
    /// </summary>
    private static readonly ConcurrentBag<ScriptSandbox> Idle = [];

    public static bool HasPermissions(Arguments change) => change.Is(0, "RUN"u8);

    /// <summary>Runs a script.</summary>
    public static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var before = register.Copy();
        var (sandbox, isUsable) = (Take(), false);
        try
        {
            if (!sandbox.Run(register, arguments, reply))
            {
                register.Restore(before);
            }
            isUsable = !sandbox.IsBroken;
        }
        finally
        {
            GiveBack(sandbox, isUsable);
        }
    }

    /// <summary>Checks the syntax of a script.</summary>
    /// <returns>The error, or null.</returns>
    public static string? Check(ReadOnlySpan<byte> script)
    {
        var (sandbox, isUsable) = (Take(), false);
        try
        {
            var error = sandbox.Check(script);
            isUsable = true;
            return error;
        }
        finally
        {
            GiveBack(sandbox, isUsable);
        }
    }

    private static ScriptSandbox Take() => Idle.TryTake(out var sandbox) ? sandbox : new ScriptSandbox();

    private static void GiveBack(ScriptSandbox sandbox, bool isUsable)
    {
        if (isUsable)
        {
            Idle.Add(sandbox);
        }
        else
        {
            sandbox.Dispose();
        }
    }
}
