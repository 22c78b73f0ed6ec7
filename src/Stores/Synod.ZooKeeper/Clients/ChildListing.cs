using Synod.Contracts.Messages;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper.Clients;

/// <summary>
/// The reply to a <c>getChildren</c> that takes several turns. Nodes never change, so it only copies their references
/// when the request runs. Later frames of its connection wait here, because they can show later changes.
/// </summary>
internal sealed class ChildListing(Request request, long zxid, Znode parent, StoredNode[] children)
{
    /// <summary>With more waiting frames, the reply is completed at once.</summary>
    public const int LaterBytesMax = 1 << 20;

    private readonly ByteWriter _body = new();
    private int _written;

    public Request Request => request;

    public ByteWriter LaterFrames { get; } = new();

    public ErrorCode Error => _body.Length > ReadRunner.ReplyBytesMax ? ErrorCode.Marshalling : ErrorCode.Ok;

    /// <summary>Writes so many further names. After the last one it writes the frame, and returns true.</summary>
    public bool TryFinish(int count, ByteWriter frame)
    {
        if (_body.Length == 0)
        {
            _body.Int(children.Length);
        }
        for (; count > 0 && _written < children.Length && Error == ErrorCode.Ok; count--)
        {
            _body.Buffer(Paths.NameOf(children[_written++].Path.Span));
        }
        if (_written < children.Length && Error == ErrorCode.Ok)
        {
            return false;
        }
        if (request.Op == OpCode.GetChildren2)
        {
            parent.WriteStat(_body);
        }
        frame.Reply(request.Xid, zxid, Error, _body.Span);
        return true;
    }
}
