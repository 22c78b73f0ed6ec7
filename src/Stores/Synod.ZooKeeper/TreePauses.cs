using Synod.Engine.Apply;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;

namespace Synod.ZooKeeper;

/// <summary>Renews sessions and gives connections their turns while a long command pauses.</summary>
internal sealed class TreePauses(TreeService service, SessionKeeper keeper) : PauseService
{
    /// <summary>The sessions that an expected command can end or move. The limits for decrees bound this set.</summary>
    private readonly HashSet<long> _changing = [];
    private bool _changesKeeper;

    public override void Expect(ReadOnlySpan<byte> command)
    {
        var reader = new JuteReader(command);
        switch ((CommandKind)reader.Byte())
        {
            case CommandKind.Handshake:
                _ = (reader.Long(), reader.Int());
                _changing.Add(reader.Long());
                break;
            case CommandKind.Writes or CommandKind.Deletions:
                var session = reader.Long();
                _ = (reader.Long(), reader.Long(), reader.Buffer().Length, reader.Bool(), reader.Long(), reader.Long());
                while (!reader.IsBad && !reader.Rest.IsEmpty)
                {
                    var request = new JuteReader(reader.Buffer());
                    if ((request.Int(), (OpCode)request.Int()) is (_, OpCode.CloseSession))
                    {
                        _changing.Add(session);
                    }
                }
                break;
            case CommandKind.Verdicts:
                // The keeper forgets its open command when that begins, although later verdicts in it still wait.
                for (TreeCommands.ReadBallot(ref reader); !reader.IsBad && !reader.Rest.IsEmpty;)
                {
                    _changing.Add(reader.Long());
                    _ = (reader.Long(), reader.Byte());
                }
                break;
            case var kind:
                _changesKeeper |= kind == CommandKind.Keeper;
                break;
        }
    }

    public override bool Admits(ReadOnlyMemory<byte> question) => !_changesKeeper;

    /// <summary>An unknown session is pending too, because its handshake can be among the expected commands.</summary>
    public override ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> question) => keeper.Renew(
        question.Span, service.State,
        isPending: id => _changing.Contains(id) || service.State.Sessions.Find(id) is null);

    public override void Turn() => service.ServeClientsInPause();
}
