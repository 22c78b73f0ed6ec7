namespace Synod.Paxos.Multi;

/// <summary>When one command was last given to a leader, and whether it must be given again.</summary>
internal struct CommandDelivery
{
    private Instant _sentAt;
    private TimeSpan _patience;
    private Ballot _ballot;

    public bool IsSent { get; private set; }

    /// <summary>
    /// The command was sent to the leader under <paramref name="ballot"/>. The ballot is none if this node knows only a
    /// member that is connected to the leader.
    /// </summary>
    public void MarkSent(Instant now, Ballot ballot, TimeSpan patience)
    {
        // Additional copies do not make a slow leader faster, so the wait before each copy is twice as long as the
        // previous one.
        _patience = IsSent && _ballot == ballot ? _patience * 2 : patience;
        IsSent = true;
        _sentAt = now;
        _ballot = ballot;
    }

    /// <summary>
    /// Whether the command should be sent to the leader, for the first time or again: it was never sent, or sent under
    /// another ballot, or sent to another node that has not answered for too long. A command that this node proposed
    /// itself is not lost while this node leads under the same ballot.
    /// </summary>
    public readonly bool IsDue(Instant now, Ballot leader, bool leads) =>
        !IsSent || _ballot != leader || (!leads && now - _sentAt >= _patience);
}
