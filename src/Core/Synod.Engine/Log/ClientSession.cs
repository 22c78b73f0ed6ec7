using Synod.Contracts.Messages;

namespace Synod.Engine.Log;

/// <summary>
/// The last commands of one client and their outcomes. Which commands run depends only on their numbers. Outcomes are
/// only answers to retries, so a replica that misses an outcome still has the same state as the others.
/// </summary>
internal sealed class ClientSession(ulong usedAt)
{
    private struct Entry
    {
        public ulong Sequence;
        public byte[]? Outcome;
    }

    private readonly Entry[] _entries = new Entry[ClientSessionTable.OutcomesMax];
    private ulong _highest;
    private int _bytes;

    /// <summary>The slot of the last command of this session.</summary>
    public ulong UsedAt { get; set; } = usedAt;

    private ulong Lowest => _highest < (ulong)_entries.Length ? 1 : _highest - (ulong)_entries.Length + 1;

    /// <summary>Whether a command must run now. From then on it counts as run.</summary>
    /// <returns>False if it has run, or may have run so long ago that the session has forgotten it.</returns>
    public bool TryBegin(ulong sequence)
    {
        if (sequence < Lowest || At(sequence).Sequence == sequence)
        {
            return false;
        }
        if (sequence > _highest)
        {
            // The count is bounded, because a faulty client may skip any number of sequence numbers.
            var passed = Math.Min(sequence - _highest, (ulong)_entries.Length);
            for (var i = 0UL; i < passed; i++)
            {
                Forget(ref At(sequence - i));
            }
            _highest = sequence;
        }
        At(sequence).Sequence = sequence;
        return true;
    }

    /// <summary>The outcome of a command that has run; null if it is not kept.</summary>
    public byte[]? OutcomeOf(ulong sequence) => At(sequence).Sequence == sequence ? At(sequence).Outcome : null;

    /// <summary>
    /// Keeps the outcome of a command that has just run. Outcomes with lower numbers make room for it.
    /// </summary>
    public void Keep(ulong sequence, ReadOnlySpan<byte> outcome)
    {
        if (outcome.Length > ClientSessionTable.OutcomeBytesMax)
        {
            return;
        }
        for (var oldest = Lowest; _bytes + outcome.Length > ClientSessionTable.OutcomeBytesMax; oldest++)
        {
            Forget(ref At(oldest)); // The sequence number stays, otherwise the command could run again.
        }
        At(sequence).Outcome = outcome.ToArray();
        _bytes += outcome.Length;
    }

    public void Write(ByteWriter into)
    {
        into.U64(UsedAt);
        var countAt = into.Length;
        var count = 0u;
        into.U32(0);
        for (var i = 0UL; i < (ulong)_entries.Length; i++)
        {
            var sequence = Lowest + i;
            if (At(sequence).Sequence != sequence)
            {
                continue;
            }
            count++;
            into.U64(sequence);
            var outcome = At(sequence).Outcome;
            into.U8(outcome is null ? (byte)0 : (byte)1);
            if (outcome is not null)
            {
                into.Bytes(outcome);
            }
        }
        into.PatchU32(countAt, count);
    }

    /// <summary>Reads what <see cref="Write"/> wrote; null if the bytes make no sense.</summary>
    public static ClientSession? Read(ref ByteReader reader)
    {
        var session = new ClientSession(reader.U64());
        var count = reader.U32();
        for (var i = 0u; i < count && !reader.IsBad; i++)
        {
            var sequence = reader.U64();
            if (!session.TryBegin(sequence))
            {
                return null;
            }
            if (reader.Flag())
            {
                session.Keep(sequence, reader.Bytes().Span);
            }
        }
        return reader.IsBad ? null : session;
    }

    private void Forget(ref Entry entry)
    {
        _bytes -= entry.Outcome?.Length ?? 0;
        entry.Outcome = null;
    }

    private ref Entry At(ulong sequence) => ref _entries[sequence % (ulong)_entries.Length];
}
