using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Multi;

/// <summary>
/// All durable acceptances and learned decrees of a <see cref="ChangeWorld"/>. It derives the chosen log from the
/// acceptances alone, without the code under test.
/// </summary>
internal sealed class ChangeHistory(Configuration before, Configuration after)
{
    private const int ConfigurationShift = 40;

    private readonly MessagePool _votes = new(keepsCopies: true);
    private readonly MessagePool _learned = new(keepsCopies: true);

    /// <summary>The last slot of the old configuration; above all slots while the change is not chosen.</summary>
    private int End
    {
        get
        {
            var slot = 1;
            while (slot <= LogDisk.SlotsMax && ChosenIn(before, slot) != LogCodes.Change)
            {
                slot++;
            }
            return slot;
        }
    }

    public bool HasNewChosen => ChosenIn(after, End + 1) != 0;

    public bool HasOldChosenAfterItsEnd => ChosenIn(before, End + 1) != 0;

    /// <summary>The voters that have accepted the change under any ballot.</summary>
    public MemberSet VotersForChange => Enumerable.Range(0, _votes.Count).Select(i => _votes[i])
        .Where(static vote => LogCodes.DecreeOf(vote) == LogCodes.Change)
        .Aggregate(MemberSet.Empty, static (voters, vote) => voters.With(LogCodes.PlaceOf(vote)));

    /// <summary>Adds what a process has written and learned in the last step.</summary>
    public void Take(ReplicaProcess process, uint incarnation)
    {
        var node = process.Replica.Self;
        foreach (var (record, number) in process.Written)
        {
            var configuration = number == before.Number ? before : after;
            if (record.Kind == StateRecordKind.Accepted && configuration.IsVoter(node)
                && configuration.IncarnationOf(node) == incarnation)
            {
                _votes.Send((number << ConfigurationShift) | LogCodes.Acceptance(record, configuration.PlaceOf(node)));
            }
        }
        foreach (var (slot, decree) in process.Learned)
        {
            _learned.Send((slot.Number << 8) | LogCodes.Of(decree));
        }
        process.Written.Clear();
        process.Learned.Clear();
    }

    public bool Agrees()
    {
        for (int slot = 1, end = End; slot <= LogDisk.SlotsMax; slot++)
        {
            var later = ChosenIn(after, slot);
            if (ChosenIn(before, slot) == LogCodes.Unknown || later == LogCodes.Unknown || (slot <= end && later != 0))
            {
                return false;
            }
        }
        return true;
    }

    public bool LearnedIsChosen()
    {
        for (int i = 0, end = End; i < _learned.Count; i++)
        {
            var slot = (int)(_learned[i] >> 8);
            if (ChosenIn(slot <= end ? before : after, slot) != (byte)_learned[i])
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>What the old members have chosen in a slot, for a reader.</summary>
    public string DescribeChosen(int slot) => $"Chosen in slot {slot}: " + ChosenIn(before, slot) switch
    {
        0 => "nothing",
        LogCodes.NoOp => "no-op",
        LogCodes.Change => "new members",
        LogCodes.Unknown => "two entries",
        _ => "a command",
    };

    public void Write(StateWriter writer)
    {
        _votes.Write(writer);
        _learned.Write(writer);
    }

    public void Read(ref StateReader reader)
    {
        _votes.Read(ref reader);
        _learned.Read(ref reader);
    }

    /// <returns>The code of the decree; 0 if there is none, and <see cref="LogCodes.Unknown"/> for two.</returns>
    private byte ChosenIn(Configuration configuration, int slot)
    {
        var (chosen, voters) = ((byte)0, MemberSet.Empty);
        for (var i = 0; i < _votes.Count; i++)
        {
            var vote = _votes[i];
            if (vote >> ConfigurationShift != configuration.Number || (byte)LogCodes.SlotOf(vote) != slot)
            {
                continue;
            }
            var differsOnlyInVoter = i > 0 && _votes[i - 1] >> 8 == vote >> 8;
            voters = (differsOnlyInVoter ? voters : MemberSet.Empty).With(LogCodes.PlaceOf(vote));
            if (configuration.Quorums.IsPhase2Quorum(voters) && chosen != LogCodes.DecreeOf(vote))
            {
                chosen = chosen == 0 ? LogCodes.DecreeOf(vote) : LogCodes.Unknown;
            }
        }
        return chosen;
    }
}
