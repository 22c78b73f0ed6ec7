using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper.Snapshots;

/// <summary>
/// Writes a snapshot: a header with the counts, the sessions, and then the nodes in any order. Sessions and nodes never
/// change, so the cursor only copies their references.
/// </summary>
internal sealed class TreeCursor : ISnapshotCursor
{
    public const byte FormatVersion = 1;

    private readonly ByteWriter _header = new(512);
    private readonly Session[] _sessions;
    private StoredNode[] _nodes;
    private int _session;
    private int _node;

    public TreeCursor(TreeState state)
    {
        (_sessions, _nodes) = ([.. state.Sessions.All], state.Nodes.Copy());
        state.Zxids.Write(_header);
        TreeCommands.WriteBallot(_header, state.Keeper);
        _header.Int(state.Sessions.Count);
        _header.Int(state.Nodes.Count);
    }

    public long Written { get; private set; }

    public bool WriteSlice(ByteWriter into, int bytesMax)
    {
        var end = (long)into.Length + bytesMax;
        if (Written == 0)
        {
            into.Raw(_header.Span);
            Written++;
        }
        for (; _session < _sessions.Length && into.Length < end; Written++)
        {
            Write(_sessions[_session++], into);
        }
        for (; _node < _nodes.Length && into.Length < end; _nodes[_node++] = default)
        {
            if (!_nodes[_node].IsNone)
            {
                _nodes[_node].WriteRecord(into);
                Written++;
            }
        }
        return _node < _nodes.Length;
    }

    public void Close() => _nodes = [];

    private static void Write(Session session, ByteWriter into)
    {
        into.Long(session.Id);
        into.Buffer(session.Password);
        into.Int(session.Timeout);
        into.Long(session.Attachment);
        into.Long(session.Sequence);
        into.Bool(session.IsSilent);
    }
}
