using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// Commands that need space in the state machine and wait until there is some. Commands that need no space do not wait
/// here.
/// </summary>
internal sealed class HeldCommands(TimeSpan timeout)
{
    private readonly Queue<(CommandRequest Request, Instant Since)> _waiting = new();

    /// <summary>The number of waiting commands.</summary>
    public int Count => _waiting.Count;

    /// <summary>The bytes of all waiting commands.</summary>
    public long Bytes { get; private set; }

    public CommandRequest? Oldest => _waiting.TryPeek(out var oldest) ? oldest.Request : null;

    /// <summary>Adds a command.</summary>
    public void Add(CommandRequest request, Instant now)
    {
        _waiting.Enqueue((request, now));
        Bytes += request.Command.Length;
    }

    /// <summary>Removes the oldest command. Returns false if there is none.</summary>
    public bool TryTake(out CommandRequest request)
    {
        var found = _waiting.TryDequeue(out var oldest);
        request = oldest.Request;
        Bytes -= found ? request.Command.Length : 0;
        return found;
    }

    /// <summary>Fails the commands that have waited longer than the timeout.</summary>
    public void Expire(Instant now)
    {
        while (_waiting.TryPeek(out var oldest) && now - oldest.Since >= timeout && TryTake(out var request))
        {
            request.Fail(Failure.NoSpace);
        }
    }

    /// <summary>Fails all waiting commands.</summary>
    public void FailAll(Failure failure)
    {
        while (TryTake(out var request))
        {
            request.Fail(failure);
        }
    }
}
