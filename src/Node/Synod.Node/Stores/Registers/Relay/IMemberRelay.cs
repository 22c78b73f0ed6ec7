using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>
/// Sends messages to all members, without storing them. A member gets the messages of one sender in their order, and
/// at most once. Any thread may call it. See docs/decisions/0050.
/// </summary>
internal interface IMemberRelay
{
    /// <summary>The members as this node sees them now.</summary>
    RelayView View { get; }

    /// <summary>Whether a load balancer should send clients of the registers to this node.</summary>
    bool TakesClients => true;

    /// <summary>Sets the object that takes the messages. Without one, this node answers each with no bytes.</summary>
    /// <param name="receiver">The receiver.</param>
    /// <param name="note">A short text that the other members show in <see cref="RelayMember.Note"/>.</param>
    void Attach(IRelayReceiver receiver, string note);

    /// <summary>Sends a message to all members, including this one, and collects their answers.</summary>
    /// <param name="message">At most <see cref="RelayLimits.MessageBytesMax"/> bytes, which must not change.</param>
    /// <param name="isTracked">
    /// Whether a member must notice that it has missed the message. This holds if a majority has answered.
    /// </param>
    Task<RelayResult> SendAsync(ReadOnlyMemory<byte> message, bool isTracked);
}

/// <summary>
/// Takes the messages of an <see cref="IMemberRelay"/>. The calls do not overlap, and must not block.
/// </summary>
internal interface IRelayReceiver
{
    /// <summary>Takes a message, and returns the answer for its sender. The bytes are valid during the call.</summary>
    ReadOnlyMemory<byte> Receive(ReadOnlyMemory<byte> message);

    /// <summary>Called when this member may have missed a tracked message, before it gets a later one.</summary>
    void Missed();

    /// <summary>Called after <see cref="RelayView.Members"/> has changed.</summary>
    /// <param name="before">The view until now.</param>
    void MembersChanged(RelayView before)
    {
    }
}

/// <summary>The limits of an <see cref="IMemberRelay"/>.</summary>
internal static class RelayLimits
{
    /// <summary>The longest message or answer. It has room for a value of 1 MiB and its name.</summary>
    public const int MessageBytesMax = (1 << 20) + (64 << 10);

    /// <summary>The longest note of a member.</summary>
    public const int NoteBytesMax = 4096;
}

/// <summary>The end of a message.</summary>
/// <param name="WasSent">False if no member has got it, because too many messages wait or the node stops.</param>
/// <param name="HasMajority">Whether a majority of the voters has answered.</param>
/// <param name="Answers">The answers that came in time.</param>
internal sealed record RelayResult(bool WasSent, bool HasMajority, IReadOnlyList<ReadOnlyMemory<byte>> Answers);

/// <summary>A member that answers.</summary>
/// <param name="Id">Its number.</param>
/// <param name="IsServing">
/// Whether its registers serve, it reaches a majority of the voters, and it does not leave its clients to others.
/// </param>
/// <param name="Note">Its text from <see cref="IMemberRelay.Attach"/>; empty without a receiver.</param>
internal readonly record struct RelayMember(NodeId Id, bool IsServing, string Note);

/// <summary>The members as one node sees them.</summary>
/// <param name="Self">This node.</param>
/// <param name="Members">This node and the peers that answer, by their numbers.</param>
/// <param name="Voters">The number of voters, including those that do not answer.</param>
/// <param name="HasMajority">
/// Whether a majority of the voters answers. It becomes false before <see cref="IRelayReceiver.Missed"/> is called.
/// </param>
/// <param name="HasOlderMember">Always false, because the handshake refuses a version without the relay.</param>
internal sealed record RelayView(
    NodeId Self, IReadOnlyList<RelayMember> Members, int Voters, bool HasMajority, bool HasOlderMember);
