using System.Runtime.InteropServices;

namespace Synod.Paxos.Drivers;

/// <summary>
/// One member of a <see cref="ReplicatedLog"/> or a <see cref="ReplicatedRegister"/>. Its host has one duty: it calls
/// <see cref="Turn"/> in a loop, or lets a <c>DriverThread</c> do so. The driver has no thread and no clock, and does
/// I/O only through the host's store and transport.
/// </summary>
/// <remarks>
/// Any thread may make requests. All calls back to the application happen within the constructor or a turn. If one of
/// them throws, the driver stops for good, because its memory may then be ahead of its store. A new driver on the
/// reopened store continues. A query or a change has no effects, so its exception fails only its request.
/// </remarks>
public abstract class Driver
{
    /// <summary>The most requests without an outcome.</summary>
    public const int RequestsMax = 16_384;

    /// <summary>The length of the longest command of a log, and of the longest value of a register.</summary>
    public const int ValueBytesMax = 60 << 10;

    /// <summary>Otherwise a flood of frames would keep a turn from ever reaching its timers.</summary>
    private const int FramesPerTurnMax = 1024;

    /// <summary>The precision of all timers, and the longest delay of a request from another thread.</summary>
    internal static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(10);

    private readonly ITransport _transport;
    private readonly OpenRequests _requests = new();
    private readonly TurnClock _clock = new();
    private readonly DroppedFrames _dropped;
    private bool _isInTurn;
    private bool _hasThread;

    private protected Driver(IRecordStore store, ITransport transport, DriverOptions? options)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(transport);
        Options = options ?? new DriverOptions();
        Options.Validate();
        _transport = transport;
        _dropped = new DroppedFrames(Options);
        Store = new MemberStore(store, Options);
        Links = new PeerLinks(transport, Store.Identity, Cluster, Store.Writes);
    }

    /// <summary>This member.</summary>
    public NodeId Self => Store.Identity.Self;

    /// <summary>All members. They never change.</summary>
    public Configuration Cluster => Store.Cluster;

    internal TimeSpan FailureTimeout => Options.FailureTimeout;

    /// <summary>Whether the turn waits for the store. Any thread may ask.</summary>
    internal bool IsWriting => Store.IsWriting;

    private protected DriverOptions Options { get; }

    private protected MemberStore Store { get; }

    private protected PeerLinks Links { get; }

    private protected Instant Now => _clock.Now;

    /// <summary>A number for back-offs. It need only differ between members, and from one time to the next.</summary>
    private protected ulong Draw => Fnv1a.Of(MemoryMarshal.AsBytes<long>([Self.Number, Now.Nanoseconds]));

    /// <summary>
    /// Makes an empty store that of a member. Call it once for each member of a new cluster, and never at an ordinary
    /// start: a member that has lost its store would vote as if it had promised nothing. It stops only when it
    /// hears from a peer that remembers it.
    /// </summary>
    /// <param name="store">The empty store.</param>
    /// <param name="name">The name of the cluster. Its members drop the frames of clusters with other names.</param>
    /// <param name="self">The member.</param>
    /// <param name="cluster">All members, for example <see cref="Configuration.OfMajority"/>.</param>
    /// <exception cref="InvalidOperationException">The store is not empty, or does not keep records.</exception>
    public static void Format(IRecordStore store, string name, NodeId self, Configuration cluster)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(cluster);
        if (cluster.IncarnationOf(self) != Configuration.FirstIncarnation)
        {
            throw new ArgumentException($"{self} is not a founding member of the cluster.", nameof(self));
        }
        MemberStore.Format(store, new Identity(Value.FromText(name), self, cluster.ToValue()));
    }

    /// <summary>Does all that is due: receives, stores, sends, applies, and ends requests.</summary>
    /// <param name="clock">The reading of a monotonic clock, such as the <c>Elapsed</c> of a <c>Stopwatch</c>.</param>
    /// <returns>How long the host may wait for a frame before the next turn; at most 10 ms.</returns>
    /// <exception cref="InvalidOperationException">
    /// The driver has stopped, another turn is running, the clock does not advance, or the store is outdated or has
    /// another driver.
    /// </exception>
    public TimeSpan Turn(TimeSpan clock)
    {
        _requests.ThrowIfStopped();
        if (Interlocked.Exchange(ref _isInTurn, true))
        {
            throw new InvalidOperationException("A turn is already running. Call Turn from one loop only.");
        }
        try
        {
            Store.RequireOwnership();
            var pause = _clock.Advance(clock);
            if (pause > Options.FailureTimeout)
            {
                Report($"{(long)pause.TotalMilliseconds} ms have passed since the last turn, so this member seemed to "
                    + "have failed. Do not block in the loop, a callback or the transport, or raise FailureTimeout.");
            }
            return RunTurn() ? TimeSpan.Zero : WaitMax;
        }
        catch (Exception e)
        {
            var later = Stop(e);
            if (later.Count > 0)
            {
                throw new AggregateException([e, .. later]);
            }
            throw;
        }
        finally
        {
            Volatile.Write(ref _isInTurn, false);
        }
    }

    /// <summary>Succeeds once, because a second thread would bring a second clock.</summary>
    internal bool TryReserveForThread() => !Interlocked.Exchange(ref _hasThread, true);

    /// <inheritdoc cref="OpenRequests.Stop"/>
    internal List<Exception> Stop(Exception failure) => _requests.Stop(failure);

    /// <summary>Queues a request. The next turn passes it to <paramref name="begin"/>.</summary>
    private protected void Submit(Action<Request> begin, Action<Outcome> ended)
    {
        ArgumentNullException.ThrowIfNull(ended);
        _requests.Add(begin, ended);
    }

    private protected void Report(string line) => Options.Report?.Invoke(line);

    /// <summary>Passes a message to the algorithm. It calls no code of the application.</summary>
    /// <exception cref="FormatException">No sound peer sends this message. Nothing has changed.</exception>
    private protected abstract void Step(NodeId sender, object message);

    /// <summary>Runs the timers, and carries out the effects of the turn.</summary>
    /// <returns>Whether more work is ready.</returns>
    private protected abstract bool Finish();

    /// <returns>Null unless this member must catch up before it can answer.</returns>
    private protected virtual string? ExplainLag() => null;

    private bool RunTurn()
    {
        var frames = 0;
        for (; frames < FramesPerTurnMax && _transport.Receive() is { } frame; frames++)
        {
            Receive(frame);
        }
        if (frames == 0 && !_requests.HasArrivals)
        {
            _clock.CountIdleTurn();
        }
        _requests.BeginArrivals(Now + Options.RequestTimeout);
        var hasWork = Finish();
        _requests.Expire(Now, ExplainTimeout);
        return hasWork || frames == FramesPerTurnMax || _requests.HasArrivals;
    }

    private void Receive(byte[] frame)
    {
        try
        {
            var addressed = Links.Admit(frame, Now);
            Step(addressed.From, addressed.Message);
        }
        catch (FormatException e)
        {
            _dropped.Add(Now, e.Message);
        }
    }

    private string ExplainTimeout()
    {
        var since = Now + -Options.FailureTimeout;
        var silent = Links.SilentSince(since);
        List<string> sentences = ["The request has timed out."];
        if (silent.Count > 0)
        {
            sentences.Add($"No frames arrive from {string.Join(", ", silent)}.");
        }
        if (HasQuorumWithout(silent))
        {
            sentences.Add(ExplainLag()
                ?? "A quorum is alive, so the load is too high, or the transport loses frames, perhaps long ones.");
        }
        if (_dropped.DescribeLastSince(since) is { } dropped)
        {
            sentences.Add(dropped);
        }
        return string.Join(' ', sentences);
    }

    private bool HasQuorumWithout(List<NodeId> silent)
    {
        var alive = Cluster.Voters.Where(voter => !silent.Contains(voter))
            .Aggregate(MemberSet.Empty, (set, voter) => set.With(Cluster.PlaceOf(voter)));
        return Cluster.Quorums.IsPhase1Quorum(alive) && Cluster.Quorums.IsPhase2Quorum(alive);
    }
}
