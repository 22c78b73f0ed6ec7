using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Limits;
using Synod.Node.Settings;
using Synod.Storage.Identity;

namespace Synod.Node.Machines;

/// <summary>How a node reaches other nodes. Any thread may use it.</summary>
internal interface INetwork
{
    /// <summary>False if all members are in this process. They need no inquiries.</summary>
    bool HasInquiries { get; }

    /// <summary>
    /// The last list from a caller whose certificate names no known member, or null. The node must not adopt it.
    /// </summary>
    MemberList? ListOfStranger => null;

    /// <summary>Checks the node's addresses before a recovery, which can take long.</summary>
    /// <exception cref="NodeStartException">The node cannot listen on one of them.</exception>
    void CheckPorts();

    IMemberLinks OpenLinks(LinkSettings settings);

    /// <summary>Sends one inquiry over a connection of its own, and returns the answer.</summary>
    /// <exception cref="PortClosedException">The machine runs, but no process listens at the address.</exception>
    /// <exception cref="IOException">The node does not answer; the message has the reason.</exception>
    Task<byte[]> AskAsync(ClusterMember peer, byte[] question, CancellationToken cancellation);

    /// <summary>Creates links that only answer inquiries, for an instance that has no cluster yet.</summary>
    IPeerLinks Listen(DataIdentity identity, Func<byte[], byte[]> answer);

    /// <summary>The names of the members with a public key; null if links need no keys.</summary>
    ICollection<string>? NamesWithKeys();

    /// <summary>The host from which this machine would call an address; null if it has no route.</summary>
    Task<string?> OwnHostTowardsAsync(string address, CancellationToken cancellation);

    /// <summary>Whether this machine has a host address.</summary>
    bool IsOwnHost(string host);
}

/// <summary>The connections to the present members.</summary>
internal interface IMemberLinks : IPeerLinks
{
    /// <summary>The limits of frames and queues. They are known after the members are set.</summary>
    PeerLinkOptions Limits { get; }

    /// <summary>Replaces the members, which include this node.</summary>
    /// <exception cref="NodeStartException">Keys or a transport are missing.</exception>
    void SetMembers(IReadOnlyList<InitialMember> members);
}

/// <param name="Name">The name of the member.</param>
/// <param name="Record">Its identity at the start.</param>
/// <param name="Memory">Limits the queues.</param>
/// <param name="Wake">Called after an event.</param>
/// <param name="TakeFrames">Called instead after frames, on a thread that may run a turn.</param>
/// <param name="AnswerInquiry">Answers the inquiry of another node.</param>
internal sealed record LinkSettings(
    string Name, DirectoryRecord Record, MemoryBudget Memory, Action Wake, Action TakeFrames,
    Func<byte[], byte[]> AnswerInquiry)
{
    /// <inheritdoc cref="PeerLinkOptions.RefusesPredecessor"/>
    public Func<bool> RefusesPredecessor { get; init; } = static () => false;
}

internal sealed class PortClosedException(string message, Exception? cause = null) : IOException(message, cause);
