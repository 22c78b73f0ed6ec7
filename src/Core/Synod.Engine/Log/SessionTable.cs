using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Log;

/// <summary>Whether a replica runs a command.</summary>
internal enum SessionVerdict
{
    /// <summary>Run it: it has not run before.</summary>
    Run,

    /// <summary>
    /// Do not run it: it has run before, its node has given it up, its session was replaced, or its number is out of
    /// range.
    /// </summary>
    Skip,
}

/// <summary>
/// The sessions of the nodes. A node may send a command several times, so the command can be chosen in several slots.
/// This table makes sure that it runs only once (van Renesse, Altinbuken 2015, "Paxos Made Moderately Complex", §2).
/// Each node has one session at a time. Its commands may arrive in any order within <see cref="Window"/>. The table is
/// part of the replicated state, so it is the same on every replica.
/// </summary>
/// <remarks>
/// This table keeps no outcomes, because the node whose client waits applies the command itself. When a client retries,
/// its node gives the command a new number, so this table does not recognize the retry. <see cref="Clients"/> does, if
/// the client has a session of its own.
/// </remarks>
internal sealed partial class SessionTable
{
    /// <summary>The most commands of one session that can be unanswered at the same time.</summary>
    public const int Window = SessionWindow.Length;

    /// <summary>The most bytes that a node can announce about itself. A longer announcement is dropped.</summary>
    public const int AnnouncementBytesMax = 16 << 10;
    private const uint NodeNumberMax = 1023;

    private sealed class Session(ulong id, ulong nonce, byte[] announcement) : SessionWindow
    {
        public readonly ulong Id = id;
        public readonly ulong Nonce = nonce;
        public readonly byte[] Announcement = announcement;
    }

    private Session?[] _byNode = [];

    /// <summary>The sessions of clients.</summary>
    public ClientSessionTable Clients { get; } = new();

    /// <summary>The nodes that have a session.</summary>
    internal IEnumerable<NodeId> Nodes =>
        Enumerable.Range(0, _byNode.Length).Where(i => _byNode[i] is not null).Select(static i => new NodeId((uint)i));

    /// <summary>Opens a session for a node. It replaces the node's previous session.</summary>
    /// <param name="node">The node.</param>
    /// <param name="nonce">A random number that the node has chosen for this session. If its current session has the
    /// same number, the command was chosen twice, and nothing changes.</param>
    /// <param name="slot">The slot of the command. Its number becomes the id of the session.</param>
    /// <param name="announcement">What the node announces to the other members. This table does not interpret
    /// it.</param>
    /// <returns>The id of the node's current session, or 0 if the node's number is invalid.</returns>
    public ulong Open(NodeId node, ulong nonce, Slot slot, ReadOnlySpan<byte> announcement)
    {
        if (node == NodeId.None || node.Number > NodeNumberMax)
        {
            return 0;
        }
        if (node.Number >= _byNode.Length)
        {
            Array.Resize(ref _byNode, (int)node.Number + 1);
        }
        ref var session = ref _byNode[node.Number];
        if (session is null || session.Nonce != nonce)
        {
            session = new Session(
                slot.Number, nonce, announcement.Length <= AnnouncementBytesMax ? announcement.ToArray() : []);
        }
        return session.Id;
    }

    /// <summary>Decides whether to run a command. If so, it counts as run from now on.</summary>
    public SessionVerdict Judge(in CommandEnvelope envelope)
    {
        var session = Find(envelope.Session);
        if (session is null)
        {
            return SessionVerdict.Skip;
        }
        return session.TryRun(envelope.Sequence, envelope.AnsweredBelow) ? SessionVerdict.Run : SessionVerdict.Skip;
    }

    /// <summary>The id of the node's session, or 0.</summary>
    public ulong SessionOf(NodeId node) =>
        node.Number < _byNode.Length && _byNode[node.Number] is { } session ? session.Id : 0;

    /// <summary>What the node announced when it opened its session; empty if it has none.</summary>
    public ReadOnlyMemory<byte> AnnouncementOf(NodeId node) =>
        node.Number < _byNode.Length && _byNode[node.Number] is { } session ? session.Announcement : default;

    /// <summary>Closes the sessions of nodes that are no longer members.</summary>
    internal void KeepMembersOf(Configuration configuration)
    {
        foreach (var removed in Nodes.Where(node => !configuration.IsMember(node)))
        {
            _byNode[removed.Number] = null;
        }
    }

    private Session? Find(ulong id)
    {
        foreach (var session in _byNode)
        {
            if (session is not null && session.Id == id)
            {
                return session;
            }
        }
        return null;
    }
}
