using System.Collections.Concurrent;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Scripts;

/// <summary>Runs a script as one change of one register. A script that fails changes nothing.</summary>
internal static class ScriptChange
{
    /// <summary>The name of the change. It has the arguments of EVAL.</summary>
    public static readonly byte[] Name = "eval"u8.ToArray();

    public static readonly KeyCommand[] All =
        [new("eval", -3, false, Execute, KeyIndex: 3) { IsInternal = true, ReadsTimeToLiveFrom = 0 }];

    /// <summary>
    /// Interpreters that are not in use. They live as long as the process or are disposed: if the garbage collector ended
    /// one, Lua would call back into objects that no longer exist.
    /// </summary>
    private static readonly ConcurrentBag<ScriptSandbox> Idle = [];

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
