using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>The last tracked message of each other process that this node has got, or has reported as missed.</summary>
/// <param name="reportFor">How long this node tells its peers of a process that it no longer hears.</param>
internal sealed class MessageNumbers(TimeSpan reportFor)
{
    private const int RunsMax = byte.MaxValue;

    private sealed class Entry
    {
        public ulong Number;
        public ulong? Ticket;
        public Instant ReportUntil;
        public Instant KeepUntil;
    }

    private readonly Dictionary<ulong, Entry> _runs = [];

    /// <summary>Records that a process has sent messages up to a number.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="run">The process.</param>
    /// <param name="number">The number.</param>
    /// <param name="isDirect">Whether the process says so itself. Otherwise reports would circulate forever.</param>
    /// <returns>How many of these messages were unknown.</returns>
    public ulong Advance(Instant now, ulong run, ulong number, bool isDirect)
    {
        if (number == 0)
        {
            return 0;
        }
        var entry = Keep(now, run);
        var unknown = number - Math.Min(number, entry.Number);
        entry.Number += unknown;
        entry.ReportUntil = isDirect ? now + reportFor : entry.ReportUntil;
        return unknown;
    }

    /// <summary>
    /// Records a message, unless this one or a later one has arrived on another way. A process counts its tickets up.
    /// </summary>
    public bool TryAdmit(Instant now, ulong run, ulong ticket)
    {
        var entry = Keep(now, run);
        if (entry.Ticket is { } last && unchecked((long)(ticket - last)) <= 0)
        {
            return false;
        }
        entry.Ticket = ticket;
        return true;
    }

    /// <summary>
    /// The numbers for a status. A discarded number is safe, because its next report counts as a miss.
    /// </summary>
    public List<(ulong Run, ulong Number)> Report(Instant now)
    {
        foreach (var old in _runs.Where(pair => pair.Value.KeepUntil <= now).ToList())
        {
            _runs.Remove(old.Key);
        }
        return [.. _runs.Where(pair => now < pair.Value.ReportUntil)
            .Select(static pair => (pair.Key, pair.Value.Number))];
    }

    private Entry Keep(Instant now, ulong run)
    {
        if (!_runs.TryGetValue(run, out var entry))
        {
            if (_runs.Count == RunsMax)
            {
                _runs.Remove(_runs.MinBy(static pair => pair.Value.KeepUntil).Key);
            }
            entry = new Entry();
            _runs[run] = entry;
        }
        entry.KeepUntil = now + (2 * reportFor);
        return entry;
    }
}
