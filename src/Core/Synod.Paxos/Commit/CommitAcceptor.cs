using Synod.Paxos.Essential;

namespace Synod.Paxos.Commit;

/// <summary>
/// An acceptor for all instances of all transactions. Each instance uses an acceptor of <see cref="Essential"/>; this
/// class bounds the memory. It keeps the outcome of a finished transaction for a while. After that it keeps one number
/// per initiator: all transactions up to it are finished. It never votes on those again. Otherwise it would report
/// "nothing accepted" for a vote that it has forgotten, and a second outcome could be chosen.
/// </summary>
/// <param name="self">Its number.</param>
/// <param name="limits">The limits of its memory.</param>
public sealed class CommitAcceptor(NodeId self, CommitLimits limits)
{
    // In ascending order of initiators.
    private readonly List<InitiatorMemory> _initiators = [];

    /// <summary>The number of transactions for which it holds an outcome or votes.</summary>
    public int TransactionsRemembered => _initiators.Sum(memory => memory.Count);

    /// <summary>
    /// Phase 1b of one instance (Gray and Lamport 2006, §4.2): a Promise, or a message that the transaction is
    /// finished. There is no answer if a higher ballot was promised or <see cref="CommitLimits"/> leave no room.
    /// </summary>
    public Answer<Promise> Step(in InInstance<Prepare> prepare)
    {
        if (Find(prepare.Instance, out var finished) is not { } acceptor)
        {
            return new(null, finished);
        }
        return acceptor.Step(prepare.Message) is { } promise
            ? new(In(prepare.Instance, acceptor, promise), null)
            : default;
    }

    /// <summary>
    /// Phase 2b of one instance: an Accepted, a message that the transaction is finished, or no answer. An Accept under
    /// a participant's ballot counts only for that participant's instance.
    /// </summary>
    public Answer<Accepted> Step(in InInstance<Accept> accept)
    {
        var ballot = accept.Message.Ballot;
        // The lowest ballot belongs to the participant. From another proposer it would be an Accept without a phase 1.
        if (ballot.Round <= Transaction.ParticipantRound && ballot != Transaction.BallotOf(accept.Instance.Participant))
        {
            return default;
        }
        if (Find(accept.Instance, out var finished) is not { } acceptor)
        {
            return new(null, finished);
        }
        return acceptor.Step(accept.Message) is { } accepted
            ? new(In(accept.Instance, acceptor, accepted), null)
            : default;
    }

    /// <summary>
    /// Learns that a transaction is finished. Returns true if that was not known. Then the host must write the message
    /// to disk before it removes the records of the transaction's instances.
    /// </summary>
    public bool Step(in Finished finished) =>
        finished.Outcome is { } outcome && MemoryOf(finished.Transaction.Initiator) is { } memory
        && memory.Finish(finished.Transaction.Sequence, outcome);

    /// <summary>
    /// For each initiator, the number up to which all its transactions are finished and forgotten. The host must write
    /// a mark before it removes the outcomes up to it.
    /// </summary>
    public IReadOnlyList<Finished> Marks =>
    [
        .. _initiators.Where(memory => memory.ForgottenThrough > 0)
            .Select(memory => new Finished(new TransactionId(memory.Initiator, memory.ForgottenThrough), null)),
    ];

    /// <summary>
    /// Restores one record after a crash, before any message: first the <see cref="Marks"/>, then the outcomes in
    /// ascending order, then the instances. If a record is missing, the acceptor can break a promise.
    /// </summary>
    public void Recover(in Finished record)
    {
        var memory = MemoryOf(record.Transaction.Initiator);
        // This fails if the limit was lowered below the number of initiators on disk, because no record may be dropped.
        Check.That(memory is not null);
        if (record.Outcome is { } outcome)
        {
            memory.RestoreOutcome(record.Transaction.Sequence, outcome);
        }
        else
        {
            memory.ForgetThrough(record.Transaction.Sequence);
        }
    }

    /// <summary>Restores the record of one instance after a crash, after all marks and outcomes.</summary>
    public void Recover(in InstanceRecord record)
    {
        var memory = MemoryOf(record.Instance.Transaction.Initiator);
        Check.That(memory is not null);
        memory.Restore(record.Instance, new Acceptor(self, record.State));
    }

    private static AfterWrite<InstanceRecord, InInstance<TReply>> In<TReply>(
        InstanceId instance, Acceptor acceptor, AfterWrite<AcceptorState, TReply> reply)
        where TReply : struct
    {
        var record = reply.Record;
        Check.That(record == acceptor.State);
        Check.That(reply.TryRelease(record, out var message));
        // The same message and state, with a record that also names the instance.
        return new(new InstanceRecord(instance, record), new InInstance<TReply>(instance, message));
    }

    private Acceptor? Find(InstanceId instance, out Finished? finished)
    {
        finished = null;
        if (instance.Participant == NodeId.None || MemoryOf(instance.Transaction.Initiator) is not { } memory)
        {
            return null;
        }
        return memory.Find(self, instance, out finished);
    }

    private InitiatorMemory? MemoryOf(NodeId initiator)
    {
        if (initiator == NodeId.None)
        {
            return null;
        }
        var at = 0;
        while (at < _initiators.Count && _initiators[at].Initiator < initiator)
        {
            at++;
        }
        if (at == _initiators.Count || _initiators[at].Initiator != initiator)
        {
            if (_initiators.Count == limits.InitiatorsMax)
            {
                return null;
            }
            _initiators.Insert(at, new InitiatorMemory(initiator, limits));
        }
        return _initiators[at];
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.WriteNumber((ulong)_initiators.Count);
        foreach (var memory in _initiators)
        {
            writer.Write(memory.Initiator);
            memory.Write(writer);
        }
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _initiators.Clear();
        for (var left = reader.ReadNumber(); left > 0; left--)
        {
            var memory = new InitiatorMemory(reader.ReadNodeId(), limits);
            memory.Read(self, ref reader);
            _initiators.Add(memory);
        }
    }
}
