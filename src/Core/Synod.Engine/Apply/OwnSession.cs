using Synod.Contracts;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Apply;

/// <summary>
/// The apply actor's side of this node's session: the requests whose commands are on their way through the log. All of
/// them belong to the present session, and each one ends exactly once.
/// </summary>
internal sealed class OwnSession(NodeContext node)
{
    private readonly PendingCommands _pending = new();

    /// <summary>0 while the node has no session.</summary>
    private ulong _session;

    /// <inheritdoc cref="SessionBoard.AnsweredBelow"/>
    public ulong AnsweredBelow => _pending.AnsweredBelow;

    /// <summary>Takes the requests whose commands the core has sent.</summary>
    public void Register(List<Registration> registrations)
    {
        var taken = 0;
        try
        {
            foreach (var (session, sequence, request) in registrations)
            {
                if (session == _session)
                {
                    _pending.Add(sequence, request);
                }
                taken++;
                if (session != _session)
                {
                    request.Fail(Failure.Stopped); // Its session was replaced after the command had left.
                }
            }
        }
        finally
        {
            registrations.RemoveRange(0, taken);
        }
    }

    /// <summary>Whether a request waits for the outcome of a command that is about to be applied.</summary>
    public bool IsWanted(CommandEnvelope envelope)
    {
        var request = envelope.Session == _session ? _pending.Find(envelope.Sequence) : null;
        request?.BeforeApply(node.State.Machine);
        return request is not null;
    }

    /// <summary>A command has run. It may be that of another node.</summary>
    public void Ran(in CommandEnvelope envelope, Outcome? outcome)
    {
        if (envelope.Session == _session && _pending.TryTake(envelope.Sequence, out var request))
        {
            End(request, outcome);
        }
    }

    /// <summary>Fails the request of a command, if it still waits here.</summary>
    public void Fail(ulong session, ulong sequence, Failure failure)
    {
        if (session == _session && _pending.TryTake(sequence, out var request))
        {
            request.Fail(failure);
        }
    }

    public void FailAll(Failure failure) => _pending.Restart(failure);

    /// <summary>The state was replaced by that of a peer's snapshot.</summary>
    public void Installed()
    {
        if (node.State.Sessions.NonceOf(node.Options.Self) is var nonce and not 0)
        {
            Opened(nonce, node.State.Sessions.SessionOf(node.Options.Self));
        }
        if (_session != 0)
        {
            // The snapshot contains the effects of some waiting commands, but not their outcomes, so these requests
            // fail. The other commands can still be applied.
            _pending.FailSettled(sequence => node.State.Sessions.IsSettled(_session, sequence), Failure.TimedOut);
        }
    }

    /// <summary>
    /// Called when a session of this node was opened. The node uses the session if its nonce is the one that the core
    /// has chosen. Otherwise a late command of an earlier process has replaced the node's session.
    /// </summary>
    public void Opened(ulong nonce, ulong session)
    {
        var own = nonce == node.Sessions.Nonce ? session : 0;
        if (own == _session)
        {
            return; // The same opening was chosen twice.
        }
        if (_session != 0)
        {
            // The old session is gone, so the outcome of its waiting commands is unknown.
            _pending.Restart(Failure.Stopped);
            // The core must see this before it sees the new session. Otherwise it would treat the first commands of the
            // new session as answered.
            node.Sessions.AnsweredBelow = _pending.AnsweredBelow;
        }
        _session = own;
        node.Sessions.Session = own;
    }

    /// <summary>
    /// Ends a request whose command was applied. If an exception prevents the answer, only the request fails. The node
    /// continues, because the command has changed the state in the same way on all replicas.
    /// </summary>
    private void End(CommandRequest request, Outcome? outcome)
    {
        if (outcome is null)
        {
            request.Fail(Failure.AnswerFailed); // One of its values is damaged, or a peer's copy had its effects.
            return;
        }
        try
        {
            request.Applied(outcome, node.State.Machine);
        }
        catch (InvariantViolatedException)
        {
            request.Fail(Failure.AnswerFailed);
            throw;
        }
        catch (Exception e) when (e is not InvariantViolatedException)
        {
            node.Observer.RequestFailed(e);
            request.Fail(Failure.AnswerFailed);
        }
    }
}
