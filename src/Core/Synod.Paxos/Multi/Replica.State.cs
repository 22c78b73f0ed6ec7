namespace Synod.Paxos.Multi;

public sealed partial class Replica
{
    /// <summary>
    /// Writes the whole state as canonical bytes: equal states give equal bytes. Times are relative to
    /// <paramref name="now"/>, record numbers to the last durable record. Fields that no later step reads are left out.
    /// </summary>
    /// <param name="writer">Takes the bytes.</param>
    /// <param name="now">Not before the time of the last input.</param>
    public void Write(StateWriter writer, Instant now)
    {
        Check.That(now >= _context.Now);
        _context.Now = now;
        var isFirst = _context.ConfigurationValue == DecreeOfSlotZero.Value;
        writer.Write(isFirst ? default : _context.ConfigurationValue);
        writer.Write(_context.Next?.ToValue() ?? default);
        _ahead.Write(writer);
        writer.Write(_acceptor.Promised);
        writer.Write(SnapshotFloor);
        _learner.Write(writer);
        _context.Log.Write(writer, _context.PersistedUpTo, IsLeading ? _proposer.Ballot : Ballot.None);
        _proposer.Write(writer);
        _connectivity.Write(writer);
        _catchUp.Write(writer);
        _readQuestion.Write(writer);
        _readRounds.Write(writer);
        _leadership.Write(writer);
        _election.Write(writer);
        _messages.Write(writer);
        writer.Write(CatchUpPaused);
    }

    /// <summary>
    /// Replaces the state by one that <see cref="Write"/> wrote, in a replica with the same node, configuration and
    /// options.
    /// </summary>
    /// <param name="reader">The bytes. The values of decrees share their memory.</param>
    /// <param name="now">The new current time.</param>
    /// <param name="persistedUpTo">The new number of the last durable record.</param>
    public void Read(ref StateReader reader, Instant now, ulong persistedUpTo)
    {
        _context.Now = now;
        _context.PersistedUpTo = persistedUpTo;
        var configuration = reader.ReadValue() is { Length: > 0 } later ? later : DecreeOfSlotZero.Value;
        if (configuration != _context.ConfigurationValue)
        {
            Enter(Configuration.FromValue(configuration));
        }
        _context.Next = reader.ReadValue() is { Length: > 0 } next ? Configuration.FromValue(next) : null;
        _ahead.Read(ref reader);
        _acceptor.Read(ref reader);
        SnapshotFloor = reader.ReadSlot();
        _learner.Read(ref reader);
        _context.Log.Read(ref reader, persistedUpTo, ChosenUpTo);
        _proposer.Read(ref reader);
        _connectivity.Read(ref reader);
        _catchUp.Read(ref reader);
        _readQuestion.Read(ref reader);
        _readRounds.Read(ref reader);
        _leadership.Read(ref reader);
        _election.Read(ref reader);
        _messages.Read(ref reader);
        CatchUpPaused = reader.ReadBool();
    }
}
