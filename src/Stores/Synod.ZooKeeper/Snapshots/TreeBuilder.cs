using Synod.Contracts;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper.Snapshots;

/// <summary>Reads what a <see cref="TreeCursor"/> has written.</summary>
internal sealed class TreeBuilder(TreeState state) : ISnapshotBuilder
{
    private int _sessions;
    private int _nodes;

    public long Taken { get; private set; }

    /// <summary>Receives the nodes in place of the state, for a reader that does not need the tree in memory.</summary>
    public Action<Znode>? TakeNode { get; init; }

    public string? Take(ReadOnlyMemory<byte> slice)
    {
        var reader = new JuteReader(slice.Span);
        for (; !reader.Rest.IsEmpty; Taken++)
        {
            if (Taken == 0)
            {
                (state.Zxids, state.Keeper) = (Zxids.Read(ref reader), TreeCommands.ReadBallot(ref reader));
                (_sessions, _nodes) = (reader.Int(), reader.Int());
            }
            else if (Taken <= _sessions)
            {
                state.Sessions.Put(new Session(reader.Long(), reader.Buffer().ToArray(), reader.Int(), reader.Long())
                {
                    Sequence = reader.Long(),
                    IsSilent = reader.Bool(),
                });
            }
            else
            {
                var node = NodeRecord.Read(ref reader, state.Nodes);
                reader.Require(
                    (node.Kind != NodeKind.Ephemeral || state.Sessions.Find(node.Owner) is not null)
                    && (TakeNode is null ? state.Nodes.TryLoad(node) : Paths.IsValid(node.Path)));
                if (!reader.IsBad)
                {
                    TakeNode?.Invoke(node);
                }
            }
        }
        return reader.IsBad ? "a record of the tree is malformed" : null;
    }

    public IStateMachine? Finish() =>
        state.Sessions.Count == _sessions && state.Nodes.Count == _nodes && state.Nodes.TryLinkAll() ? state : null;
}
