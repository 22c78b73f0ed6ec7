namespace Synod.Paxos.Multi;

internal sealed partial class LogProposer
{
    /// <summary>Writes only the fields that the current phase uses, so that equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.WriteByte((byte)Phase);
        writer.Write(Ballot);
        if (Phase == ProposerPhase.Preparing)
        {
            _promises.Write(writer);
        }
        else if (IsLeading)
        {
            writer.Write(Barrier);
            writer.Write(NextSlot);
            writer.Write(_announced);
            writer.WriteSince(_progressAt, context.Now, context.Options.RetransmitInterval + learner.ExtraTime);
            writer.WriteSince(_waitingSince, context.Now, context.Options.ElectionTimeout * 3 + learner.ExtraTime);
        }
        writer.WriteNumber((ulong)_ownVotes.Count);
        foreach (var (record, ballot, slot) in _ownVotes)
        {
            writer.WriteRecordNumber(record, context.PersistedUpTo);
            writer.Write(ballot);
            writer.Write(slot);
        }
    }

    public void Read(ref StateReader reader)
    {
        StepDown();
        Phase = (ProposerPhase)reader.ReadByte();
        Check.That(Phase <= ProposerPhase.Leading);
        Ballot = reader.ReadBallot();
        if (Phase == ProposerPhase.Preparing)
        {
            _promises.Read(ref reader, Ballot);
        }
        else if (IsLeading)
        {
            Barrier = reader.ReadSlot();
            NextSlot = reader.ReadSlot();
            _announced = reader.ReadSlot();
            _progressAt = reader.ReadSince(context.Now);
            _waitingSince = reader.ReadSince(context.Now);
        }
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            var record = reader.ReadRecordNumber(context.PersistedUpTo);
            _ownVotes.Enqueue(new OwnVote(record, reader.ReadBallot(), reader.ReadSlot()));
        }
    }
}
