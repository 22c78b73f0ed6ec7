using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Engine.Proofs;
using Synod.Node.Machines;
using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>
/// Runs this node's <see cref="Survey"/> and its <see cref="OwnProof"/> in one loop, which sleeps while there is no
/// question (decision 0116). Any thread may use it.
/// </summary>
internal sealed class NodeProofs(StoreContext context, HostedStores stores) : IProofSource, IAsyncDisposable
{
    /// <summary>How long a caller with a short timeout of its own, such as a health check, waits.</summary>
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(400);

    private static readonly TimeSpan TurnEvery = TimeSpan.FromMilliseconds(10);

    /// <summary>Such a caller takes a verdict as it is, and causes a new one from this age on.</summary>
    private static readonly TimeSpan RenewAfter = TimeSpan.FromSeconds(2);

    /// <summary>Health checks and scrapes come back within this time.</summary>
    private static readonly TimeSpan ExpectedFor = TimeSpan.FromSeconds(70);

    /// <summary>Learners stay in the rounds for this time, so that one without a proof hides no other.</summary>
    private static readonly TimeSpan LearnersKeptFor = TimeSpan.FromSeconds(10);

    private readonly Machine _machine = context.Machine;
    private readonly ProofLinks _links = context.Links.Proofs;
    private readonly OwnProof _own = new(context, stores);
    private readonly TrafficWatch _traffic = new(context, stores);
    private readonly Loops _loops = new(context.Machine, e => context.Fault.ThreadFailed("proofs", e));
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, Instant> _learnersUntil = [];

    /// <summary>Ends with the next verdict; null while no caller wants one.</summary>
    private TaskCompletionSource? _wanted;
    private Instant _wantedAt;
    private Instant _expectedUntil;
    private bool _isRunning;
    private Survey? _survey;
    private volatile MemberVerdict? _last;

    public MemberVerdict? Last => _last;

    /// <summary>The last verdict, if it still holds.</summary>
    public MemberVerdict? Current => _last is { } last && last.HoldsAt(_machine.Now) ? last : null;

    /// <summary>What is left of <see cref="ShortWait"/> in this round, so that a scrape waits only once.</summary>
    public TimeSpan ShortWaitLeft
    {
        get
        {
            lock (_gate)
            {
                var waited = _machine.Now - _wantedAt;
                return waited < ShortWait ? ShortWait - waited : TimeSpan.Zero;
            }
        }
    }

    public void Start()
    {
        lock (_gate)
        {
            _isRunning = true;
        }
        _loops.Start(RunAsync);
        _loops.RepeatShort(context.Settings.HeartbeatInterval, () => _traffic.Look(this));
    }

    public int Drains => _links.Standings.Drains;

    public Standing StandingOf(NodeId member) => _links.Standings.Of(member);

    /// <summary>Whether all probes of a verdict have begun under this leader.</summary>
    public bool HasSeenLeader(MemberVerdict verdict, NodeId leader, StoreName store) =>
        leader != NodeId.None && _traffic.LeadsSince(leader, store) + Probe.SharedFor <= verdict.AskedAt;

    public void Ask(NodeId learner = default)
    {
        lock (_gate)
        {
            _learnersUntil[learner] = _machine.Now + LearnersKeptFor;
        }
        _ = AskAsync();
    }

    /// <summary>Ends with the next verdict, within three seconds. Callers share a round.</summary>
    public Task AskAsync()
    {
        lock (_gate)
        {
            if (!_isRunning)
            {
                return Task.CompletedTask;
            }
            if (_wanted is null)
            {
                _wanted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _wantedAt = _machine.Now;
                _links.HasWork.Set();
            }
            return _wanted.Task;
        }
    }

    /// <summary>For a caller that asks again and again, and waits at most <see cref="ShortWait"/>.</summary>
    /// <returns>A task that has ended already if the present verdict will do.</returns>
    public Task RefreshAsync()
    {
        var now = _machine.Now;
        lock (_gate)
        {
            _expectedUntil = now + ExpectedFor;
        }
        if (Current is not { } verdict || HasNewsSince(verdict, now))
        {
            return AskAsync();
        }
        if (now - verdict.AskedAt >= RenewAfter)
        {
            Ask();
        }
        return Task.CompletedTask;
    }

    /// <summary>
    /// Keeps a verdict ready for such callers while a round takes too long for them, for example between continents.
    /// Call it at least once a second.
    /// </summary>
    public void RenewIfSlow()
    {
        var now = _machine.Now;
        lock (_gate)
        {
            if (now < _expectedUntil && _last is { } last && last.DecidedAt - last.AskedAt >= ShortWait / 2
                && now - last.AskedAt >= RenewAfter)
            {
                Ask();
            }
        }
    }

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    /// <summary>Whether a member runs now that the verdict could not ask.</summary>
    private bool HasNewsSince(MemberVerdict verdict, Instant now) =>
        MembersAt(now).Exists(member => context.Hears(member) && verdict.Of(member) is null)
        || HoldersAt(now).Exists(holder => verdict.OfHolder(holder) is null);

    /// <summary>A learner without a share can still have chunks to give away, so all that run are asked.</summary>
    private List<NodeId> HoldersAt(Instant now) => context.Board.List is { ContentCopies: not 0 } list
        ? [.. list.Members.Select(static member => member.Id).Except(MembersAt(now)).Where(context.Hears)]
        : [];

    private List<NodeId> MembersAt(Instant now)
    {
        lock (_gate)
        {
            return
            [
                .. from member in context.Board.List?.Members ?? []
                   where member.Role != MemberRole.Learner || now < _learnersUntil.GetValueOrDefault(member.Id)
                   select member.Id,
            ];
        }
    }

    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                if (_survey is null && !_own.IsBusy)
                {
                    await _links.HasWork.WaitAsync(stop);
                }
                Turn(_machine.Now);
                await _machine.DelayAsync(TurnEvery, stop);
            }
        }
        finally
        {
            lock (_gate)
            {
                _isRunning = false;
                EndWait();
            }
        }
    }

    private void Turn(Instant now)
    {
        while (_links.Inbox.TryTake(out var arrived))
        {
            if (arrived.Packet is ProofQuestion question)
            {
                _own.Take(now, arrived.From, question);
            }
            else if (arrived.Packet is ProofAnswer answer)
            {
                _survey?.Take(answer);
            }
        }
        _own.Turn(now);
        if (Volatile.Read(ref _wanted) is not null)
        {
            _survey ??= new Survey(context, now);
        }
        if (_survey?.Turn(now, MembersAt(now), HoldersAt(now)) is { } verdict)
        {
            _survey = null;
            _last = verdict with { Waiting = _traffic.WaitingAt(now) };
            context.Board.ProofsArrived();
            EndWait();
        }
    }

    private void EndWait()
    {
        lock (_gate)
        {
            _wanted?.SetResult();
            _wanted = null;
        }
    }
}
