using Synod.Paxos;

namespace Synod.Registers.Changes;

/// <summary>A caller that repeats a conditional change until it writes.</summary>
/// <param name="Id">A random number; 0 for any other caller.</param>
/// <param name="ReturnsWithin">How long it keeps its place after a refusal.</param>
internal readonly record struct Contender(ulong Id, TimeSpan ReturnsWithin);

/// <summary>
/// Lets the contenders for a register write in turns. Otherwise the one on the proposing node would always win, because
/// it learns each version first. The queues only refuse changes, so their loss is safe.
/// </summary>
internal sealed class ContenderQueues
{
    private const int RegistersMax = 4096;
    private const int ContendersMax = 64;

    /// <summary>A contender that has stopped delays the others for at most this time.</summary>
    private static readonly TimeSpan AbsenceMax = TimeSpan.FromMilliseconds(500);

    private readonly SortedDictionary<ulong, List<(ulong Id, Instant Until)>> _queues = [];

    /// <summary>Returns whether a contender writes now. Otherwise it gets or keeps a place.</summary>
    public bool TryPass(Instant now, ulong hash, Contender contender, bool canWrite)
    {
        var queue = _queues.GetValueOrDefault(hash);
        queue?.RemoveAll(each => each.Until <= now && each.Id != contender.Id);
        if (!canWrite || (queue is [var first, ..] && first.Id != contender.Id))
        {
            KeepPlace(now, queue ?? Add(hash), contender);
            return false;
        }
        if (queue is { Count: > 1 })
        {
            queue.RemoveAt(0);
        }
        else
        {
            _queues.Remove(hash);
        }
        return true;
    }

    private static void KeepPlace(Instant now, List<(ulong Id, Instant Until)> queue, Contender contender)
    {
        var until = now + TimeSpan.FromTicks(Math.Clamp(contender.ReturnsWithin.Ticks, 0, AbsenceMax.Ticks));
        var place = queue.FindIndex(each => each.Id == contender.Id);
        if (place >= 0)
        {
            queue[place] = (contender.Id, until);
        }
        else if (queue.Count < ContendersMax)
        {
            queue.Add((contender.Id, until));
        }
    }

    private List<(ulong Id, Instant Until)> Add(ulong hash)
    {
        if (_queues.Count == RegistersMax)
        {
            _queues.Clear(); // Most belong to callers that have given up. The others form again.
        }
        _queues.Add(hash, []);
        return _queues[hash];
    }
}
