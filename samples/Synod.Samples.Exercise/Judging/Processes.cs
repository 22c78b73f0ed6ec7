using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise.Judging;

/// <summary>A process that runs one role of the answer. Only the answer interprets its state.</summary>
internal interface IProcess
{
    object State { get; }

    /// <summary>Returns the message that the process sends, or null.</summary>
    object? Handle(Step step);

    void Restart();
}

internal sealed class AcceptorProcess(Func<IRoles> createRoles, NodeId self) : IProcess
{
    private IRoles? _roles;
    private AcceptorState _state;

    public object State => _state;

    public object? Handle(Step step)
    {
        _roles ??= createRoles();
        var next = _state; // A step that throws stores nothing.
        var request = ((Delivery)step).Message;
        object? answer;
        if (request is Prepare prepare)
        {
            answer = _roles.OnPrepare(self, ref next, prepare);
        }
        else
        {
            answer = _roles.OnAccept(self, ref next, (Accept)request);
        }
        _state = next;
        return answer;
    }

    public void Restart() => _roles = null;
}

internal sealed class ProposerProcess(Func<IRoles> createRoles, NodeId self, char letter, Tally tally) : IProcess
{
    private IRoles? _roles;
    private ProposerState _state;
    private int _restarts;

    public object State => _state;

    public object? Handle(Step step)
    {
        if (_roles is null)
        {
            // Each restart brings a client with another value. Otherwise a reused ballot would do no harm.
            _state.Value = Value.FromText(_restarts == 0 ? $"{letter}" : $"{letter}{_restarts + 1}");
            tally.Want(_state.Value);
            _roles = createRoles();
        }
        var next = _state; // A step that throws stores nothing.
        object? request;
        if (step is Delivery { Message: Promise promise })
        {
            request = _roles.OnPromise(Tally.Cluster, ref next, promise);
        }
        else
        {
            request = _roles.Begin(self, ref next);
        }
        _state = next;
        return request;
    }

    public void Restart()
    {
        _roles = null;
        _state = new ProposerState { Ballot = _state.Ballot };
        _restarts++;
    }
}
