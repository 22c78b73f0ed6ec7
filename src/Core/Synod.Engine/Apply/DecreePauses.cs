using Synod.Contracts;

namespace Synod.Engine.Apply;

/// <summary>Lets the decree that is being applied pause for reads, if its state machine can (decision 0076).</summary>
internal sealed class DecreePauses
{
    private readonly NodeOptions _options;
    private readonly ApplyInbox _inbox;
    private readonly Action _pause;
    private CommandPauses? _pauses;

    /// <summary>The batch of the decree that may pause; null between such decrees.</summary>
    private ApplyBatch? _batch;
    private int _place;

    public DecreePauses(NodeContext node, ApplyInbox inbox, ApplyReads reads)
    {
        _options = node.Options;
        _inbox = inbox;
        _pause = () => inbox.Pause(_batch!, _place, reads.Waiting);
        Use(node.State.Machine);
    }

    /// <summary>Call it when a snapshot has replaced the state machine.</summary>
    public void Use(IStateMachine machine) => _pauses = (machine as IPausingStateMachine)?.Pauses;

    public void Begin(ApplyBatch? batch, int place)
    {
        if (_pauses is not null && batch is not null)
        {
            _batch = batch;
            _place = place;
            _pauses.Begin(_pause, _options.StepsBetweenPauses);
        }
    }

    public void End()
    {
        if (_batch is not null)
        {
            _batch = null;
            _pauses!.End();
            _inbox.EndPauses();
        }
    }
}
