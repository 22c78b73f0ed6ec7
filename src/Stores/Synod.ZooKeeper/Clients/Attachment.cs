using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;

namespace Synod.ZooKeeper.Clients;

/// <summary>
/// Opens or resumes the session of a connection. The handshake goes through the log, so this member has all that the
/// client has seen anywhere.
/// </summary>
internal sealed class Attachment(TreeService service, ClientHandler client, Handshake handshake)
    : CommandRequest(TreeCommands.Handshake(handshake))
{
    private readonly Moment _askedAt = service.Options.Clock.Now;

    public override void Applied(Outcome outcome, IStateMachine state)
    {
        var answer = (TreeOutcome)outcome;
        if (answer.Result is CommandResult.Done or CommandResult.Expired)
        {
            var frame = service.BeginFrame();
            handshake.WriteAnswer(frame, answer.Session?.Id ?? 0);
            client.Send(frame.Span);
        }
        if (answer.Session is not { } session)
        {
            client.Close(answer.Result switch
            {
                CommandResult.Expired => null,
                CommandResult.ClientIsAhead => $"it has seen the zxid 0x{handshake.ZxidSeen:x}, which this cluster has "
                    + "not reached. It comes from another cluster: restart it, or import that cluster's data",
                CommandResult.TooManySessions => $"the cluster has {SessionTable.SessionsMax} sessions",
                _ => "its handshake is malformed",
            });
            return;
        }
        client.Attach(session, _askedAt);
    }

    public override void Fail(Failure failure) => client.Fail("its handshake", failure);
}
