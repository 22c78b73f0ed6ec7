using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// Gives the commands of one connection their time of day. A node that has just started knows only its own clock, which
/// could end a key early. So a command that can set an absolute time waits for the clocks of a majority.
/// </summary>
internal sealed class CommandClock(TimeProvider time, Func<long?>? agreed)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(20);

    /// <summary>Whether the last reading came from the own clock, for lack of a majority.</summary>
    private bool _isInDoubt;

    public TimeProvider Time => time;

    /// <summary>Returns Unix milliseconds.</summary>
    public long Read()
    {
        var known = agreed?.Invoke();
        _isInDoubt = agreed is not null && known is null;
        return known ?? time.GetUtcNow().ToUnixTimeMilliseconds();
    }

    /// <summary>Whether a command must not run with the last reading.</summary>
    public bool IsUnfitFor(Command command) => _isInDoubt && CanSetAbsoluteTime(command.Arguments);

    /// <summary>Ends when the time is known, or after <see cref="PromptRegisters.DelayMax"/>.</summary>
    public async Task WaitAsync()
    {
        var began = time.GetTimestamp();
        while (agreed!() is null && time.GetElapsedTime(began) < PromptRegisters.DelayMax)
        {
            await Task.Delay(PollEvery, time).ConfigureAwait(false);
        }
    }

    private static bool CanSetAbsoluteTime(Arguments arguments)
    {
        for (var i = 2; i < arguments.Count; i++)
        {
            if (ExpiryTime.UnitOf(arguments[i]) is ExpiryUnit.UnixSeconds or ExpiryUnit.UnixMilliseconds)
            {
                return true;
            }
        }
        return arguments.Name is "expireat" or "pexpireat" or "eval" or "evalsha";
    }
}
