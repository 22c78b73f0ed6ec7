namespace Synod.Paxos.Multi;

/// <summary>
/// Which commands of one session have run. A sender repeats a command, so it can be chosen in several slots (van
/// Renesse, Altinbuken 2015, "Paxos Made Moderately Complex", §2). Commands are numbered from 1, and may arrive in any
/// order within <see cref="Length"/>.
/// </summary>
internal class SessionWindow
{
    /// <summary>The most commands of one session that can be unanswered at the same time.</summary>
    public const int Length = 1 << 16;

    /// <summary>A ring with one bit for each command from <see cref="AnsweredBelow"/> on.</summary>
    public ulong[] Done { get; } = new ulong[Length / 64];

    /// <summary>The sender waits for no command below this number, so none of them runs any more.</summary>
    public ulong AnsweredBelow { get; set; } = 1;

    /// <summary>Decides whether to run a command. If so, it counts as run from now on.</summary>
    public bool TryRun(ulong sequence, ulong answeredBelow)
    {
        RaiseAnsweredBelow(answeredBelow);
        if (sequence < AnsweredBelow || sequence - AnsweredBelow >= Length)
        {
            return false;
        }
        ref var word = ref WordOf(sequence);
        var bit = BitOf(sequence);
        if ((word & bit) != 0)
        {
            return false;
        }
        word |= bit;
        return true;
    }

    /// <summary>Whether a command has run or can never run any more; false while it may still run.</summary>
    public bool IsSettled(ulong sequence) =>
        sequence < AnsweredBelow || (sequence - AnsweredBelow < Length && (WordOf(sequence) & BitOf(sequence)) != 0);

    public void Write(StateWriter writer)
    {
        var words = Done.Index().Where(static word => word.Item != 0).ToList();
        writer.WriteNumber(AnsweredBelow);
        writer.WriteNumber((ulong)words.Count);
        foreach (var (place, word) in words)
        {
            writer.WriteNumber((ulong)place);
            writer.WriteNumber(word);
        }
    }

    /// <summary>Fills a new window with what <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        AnsweredBelow = reader.ReadNumber();
        for (var left = reader.ReadUInt32(); left > 0; left--)
        {
            var place = reader.ReadUInt32();
            Done[place] = reader.ReadNumber();
        }
    }

    private static ulong BitOf(ulong sequence) => 1UL << (int)(sequence % 64);

    private ref ulong WordOf(ulong sequence) => ref Done[sequence % Length / 64];

    private void RaiseAnsweredBelow(ulong answeredBelow)
    {
        if (answeredBelow <= AnsweredBelow)
        {
            return;
        }
        if (answeredBelow - AnsweredBelow >= Length)
        {
            Array.Clear(Done);
        }
        else
        {
            for (var sequence = AnsweredBelow; sequence < answeredBelow; sequence++)
            {
                WordOf(sequence) &= ~BitOf(sequence);
            }
        }
        AnsweredBelow = answeredBelow;
    }
}
