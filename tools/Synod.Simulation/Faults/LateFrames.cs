using Synod.Contracts;
using Synod.Paxos;
using Synod.Simulation.Network;
using Synod.Simulation.Time;

namespace Synod.Simulation.Faults;

/// <summary>
/// Holds back frames of any kind beyond the deadlines and restarts of their receiver and their sender. The other kinds
/// pass meanwhile, so the nodes go on. Each kind is delayed equally often, however rare its frames are.
/// </summary>
internal sealed class LateFrames(Scheduler scheduler, SimulatedNetwork network, Chance chance)
{
    /// <summary>The most frames of one kind and receiver that wait. Further ones are lost.</summary>
    private const int FramesMax = 32;

    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(4);

    /// <summary>The frames of one kind for one machine.</summary>
    private sealed class Flow
    {
        public Instant NextDelayAt;

        /// <summary>Whether the receiver's own frames of this kind are lost, so that no repetition helps it.</summary>
        public bool IsMute;
        public readonly List<Frame> Delayed = [];
    }

    private readonly Dictionary<(int To, FrameKind Kind), Flow> _flows = [];
    private readonly FirstFrames?[] _starts = new FirstFrames?[network.Machines];
    private readonly TimeSpan _pauseMax = DelayMax * chance.Between(1, 6);
    private bool _isStopped;

    /// <summary>The frames that have arrived after a delay.</summary>
    public int Delayed { get; private set; }

    /// <summary>The frames that have arrived at a later process than the one that they were sent to.</summary>
    public int AfterRestart { get; private set; }

    public void Start() => network.Intercept = TryHold;

    /// <summary>The frames that still wait are lost.</summary>
    public void Stop() => _isStopped = true;

    private bool TryHold(int from, int to, PeerLane lane, byte[] bytes)
    {
        if (_isStopped || network[from, to].Stops(lane))
        {
            return false;
        }
        var kind = FrameKind.Of(bytes);
        if (_flows.GetValueOrDefault((from, kind)) is { IsMute: true })
        {
            return true;
        }
        if (!_flows.TryGetValue((to, kind), out var flow))
        {
            flow = new Flow { NextDelayAt = DrawNextDelay() };
            _flows.Add((to, kind), flow);
        }
        var frame = new Frame(from, to, lane, bytes);
        StartOf(to).Received(frame, kind);
        RepeatOldAnswers(from, kind);
        if (scheduler.Now < flow.NextDelayAt)
        {
            return false;
        }
        Delay(flow, frame);
        return true;
    }

    /// <summary>Answers a frame at once with the frames that the sender's last process got at the same point.</summary>
    private void RepeatOldAnswers(int sender, FrameKind kind)
    {
        var answers = StartOf(sender).Sent(kind);
        AfterRestart += answers.Count;
        answers.ForEach(Deliver);
    }

    private FirstFrames StartOf(int machine)
    {
        var start = _starts[machine];
        if (start is null || (network.At(machine) is { } process && process != start.Process))
        {
            start = new FirstFrames(network.At(machine), start);
            _starts[machine] = start;
        }
        return start;
    }

    private void Delay(Flow flow, Frame frame)
    {
        if (flow.Delayed.Count == 0)
        {
            flow.IsMute = chance.OneIn(2);
            var delayMax = chance.OneIn(2) ? DelayMax : DelayMax / 10;
            scheduler.After(chance.Between(TimeSpan.Zero, delayMax), () => Release(flow));
        }
        if (flow.Delayed.Count < FramesMax)
        {
            flow.Delayed.Add(frame);
        }
    }

    private void Release(Flow flow)
    {
        if (!_isStopped)
        {
            Delayed += flow.Delayed.Count;
            flow.Delayed.ForEach(Deliver);
        }
        flow.Delayed.Clear();
        flow.IsMute = false;
        flow.NextDelayAt = DrawNextDelay();
    }

    private Instant DrawNextDelay() => scheduler.Now + chance.Between(TimeSpan.Zero, _pauseMax);

    private void Deliver(Frame frame)
    {
        if (scheduler.IsRead)
        {
            scheduler.Say($"n{frame.From + 1} -> n{frame.To + 1} arrives late: {PacketText.Of(frame.Bytes)}");
        }
        network.Conjure(frame.From, frame.To, frame.Lane, frame.Bytes);
    }
}
