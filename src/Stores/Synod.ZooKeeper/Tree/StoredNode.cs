using Synod.Contracts.Messages;
using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Tree;

/// <summary>
/// A node as the table keeps it. A short leaf is one array, which saves about 170 bytes. Other nodes stay objects,
/// because each change of a child or of the ACL would copy them.
/// </summary>
internal readonly struct StoredNode
{
    public const int PackedBytesMax = 1024;

    private readonly object? _node;

    /// <param name="node">The node.</param>
    /// <param name="scratch">Is overwritten.</param>
    public StoredNode(Znode node, ByteWriter scratch)
    {
        if (node.Children > 0 || node.Bytes > PackedBytesMax)
        {
            _node = node;
            return;
        }
        scratch.Clear();
        NodeRecord.Write(node, scratch);
        _node = scratch.Span.ToArray();
    }

    public bool IsNone => _node is null;

    /// <summary>The node if it is not packed.</summary>
    public Znode? Large => _node as Znode;

    public ReadOnlyMemory<byte> Path => _node is Znode node ? node.Path : NodeRecord.PathOf((byte[])_node!);

    public Znode Read(NodeTable nodes)
    {
        if (_node is Znode node)
        {
            return node;
        }
        var reader = new JuteReader((byte[])_node!);
        return NodeRecord.Read(ref reader, nodes);
    }

    /// <summary>Returns the length of the data, without unpacking the node.</summary>
    public int Peek(out ReadOnlySpan<byte> acl)
    {
        if (_node is Znode node)
        {
            acl = node.Acl;
            return node.Data?.Length ?? 0;
        }
        return NodeRecord.Peek((byte[])_node!, out acl);
    }

    public void WriteRecord(ByteWriter into)
    {
        if (_node is Znode node)
        {
            NodeRecord.Write(node, into);
        }
        else
        {
            into.Raw((byte[])_node!);
        }
    }
}
