namespace Synod.Paxos.Multi;

/// <summary>
/// A follower's question to the leader: up to which slot must it apply before it may serve the reads that wait? One
/// question is open at a time, for all reads that its host has collected.
/// </summary>
internal sealed class ReadQuestion(ReplicaContext context)
{
    private ulong _request;
    private Ballot _sentBallot;
    private NodeId _sentTo;
    private Instant _sentAt;

    /// <summary>Whether the question waits for an answer.</summary>
    public bool IsOpen { get; private set; }

    public void Ask(ulong request)
    {
        IsOpen = true;
        _request = request;
        _sentBallot = default;
        _sentTo = default;
    }

    /// <summary>Closes the question without an answer.</summary>
    /// <returns>The host's number for its reads, or null if no question was open.</returns>
    public ulong? Withdraw()
    {
        var wasOpen = IsOpen;
        IsOpen = false;
        return wasOpen ? _request : null;
    }

    public void Step(in ReadIndexed answer)
    {
        if (IsOpen && answer.Request == _request)
        {
            IsOpen = false;
            context.Output.Reads.Add(new ReadReady(answer.Request, answer.Index, Instant.Never));
        }
    }

    /// <summary>
    /// Sends the question when it has had no answer for a while, or at once if the leader or the route has changed.
    /// </summary>
    /// <param name="leader">The leader that this node hears; none if it hears none.</param>
    /// <param name="to">The leader, or a peer that hears it.</param>
    /// <param name="promised">
    /// This node's promise. If it is above the leader's ballot, nothing is sent, because the question would confirm
    /// that ballot.
    /// </param>
    public void Send(Ballot leader, NodeId to, Ballot promised)
    {
        if (to == NodeId.None || to == context.Self || (!leader.IsNone && promised > leader))
        {
            return;
        }
        if (leader != _sentBallot || to != _sentTo || context.Now - _sentAt >= context.Options.RetransmitInterval)
        {
            _sentBallot = leader;
            _sentTo = to;
            _sentAt = context.Now;
            context.Output.Send(to, new ReadIndex(_request, leader, context.Self));
        }
    }

    public void Write(StateWriter writer)
    {
        writer.Write(IsOpen);
        if (IsOpen)
        {
            writer.WriteNumber(_request);
            writer.Write(_sentBallot);
            writer.Write(_sentTo);
            writer.WriteSince(_sentAt, context.Now, context.Options.RetransmitInterval);
        }
    }

    public void Read(ref StateReader reader)
    {
        IsOpen = reader.ReadBool();
        if (IsOpen)
        {
            _request = reader.ReadNumber();
            _sentBallot = reader.ReadBallot();
            _sentTo = reader.ReadNodeId();
            _sentAt = reader.ReadSince(context.Now);
        }
    }
}
