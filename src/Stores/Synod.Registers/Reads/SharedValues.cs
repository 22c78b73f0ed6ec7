using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Registers.Reads;

/// <summary>
/// Lets the reads in progress of one long value share a copy, whether it is this node's or a peer's. Otherwise
/// thousands of reads that wait for the disk or for a peer would each keep their own.
/// </summary>
internal sealed class SharedValues
{
    private const int UnsharedBytesMax = 4096;

    private readonly SortedDictionary<(ulong Hash, Ballot Accepted), (Value Value, int Readers)> _copies = [];

    /// <summary>Releases the report that a read holds, and returns the next one with the shared copy.</summary>
    public Report Replace(ulong hash, in Report held, Report next)
    {
        if (next.AcceptedValue is { Length: > UnsharedBytesMax } value)
        {
            var isShared = _copies.TryGetValue((hash, next.AcceptedBallot), out var copy) && copy.Value == value;
            next = isShared ? next with { AcceptedValue = copy.Value } : next;
            _copies[(hash, next.AcceptedBallot)] = (isShared ? copy.Value : value, copy.Readers + 1);
        }
        if (held.AcceptedValue?.Length > UnsharedBytesMax)
        {
            var (shared, readers) = _copies[(hash, held.AcceptedBallot)];
            if (readers == 1)
            {
                _copies.Remove((hash, held.AcceptedBallot));
            }
            else
            {
                _copies[(hash, held.AcceptedBallot)] = (shared, readers - 1);
            }
        }
        return next;
    }
}
