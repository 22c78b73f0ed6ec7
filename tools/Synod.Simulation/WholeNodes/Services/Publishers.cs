using Synod.Engine.Lifecycle;
using Synod.Node.Stores.Registers;
using Synod.Node.Stores.Registers.Relay;
using Synod.Paxos;
using Synod.Simulation.Time;

namespace Synod.Simulation.WholeNodes.Services;

/// <summary>
/// Sends messages through the relay of any node, as Redis clients do, and judges what the others get. See
/// docs/decisions/0050.
/// </summary>
internal sealed class Publishers(NodeWorld world, Chance chance)
{
    /// <summary>A call waits at most three election timeouts.</summary>
    private static readonly TimeSpan EndWithin = TimeSpan.FromSeconds(3.5);

    /// <summary>The sender can count as alive for three election timeouts, and so can its witnesses.</summary>
    private static readonly TimeSpan NoticeWithin = TimeSpan.FromSeconds(7);

    private readonly List<Subscriber> _subscribers = [];
    private int _serial;

    public int Acknowledged { get; private set; }

    public void Start() => world.Routines.Start(async () =>
    {
        while (true)
        {
            await world.Routines.DelayAsync(chance.Between(1, 500));
            Subscribe();
            if (_subscribers.FindAll(static each => each.Process.IsServing) is [_, ..] running)
            {
                var sender = chance.Pick(running);
                for (var burst = chance.Between(1, 3); burst > 0; burst--)
                {
                    world.Routines.Start(() => PublishAsync(sender, isTracked: !chance.OneIn(4)));
                }
            }
        }
    });

    private void Subscribe()
    {
        _subscribers.RemoveAll(static each => each.Process.Ended.IsCompleted);
        foreach (var process in world.Machines.Select(static machine => machine.Process))
        {
            if (process is { IsServing: true } && !_subscribers.Exists(each => each.Process == process)
                && process.Find(StoreName.Registers)?.Store is RegisterHost { Relay: { } relay })
            {
                _subscribers.Add(new Subscriber(++_serial, process, relay));
                relay.Attach(_subscribers[^1], $"{process.Machine}");
            }
        }
    }

    private async Task PublishAsync(Subscriber sender, bool isTracked)
    {
        var (began, serial) = (world.Scheduler.Now, 0);
        var listeners = _subscribers.FindAll(each => each.Relay.View.HasMajority && each.Origin == sender.Origin);
        var call = sender.Process.CallAsync<RelayResult>(async _ =>
            await sender.Relay.SendAsync(Pair(sender.Number, serial = ++_serial), isTracked));
        if (await Task.WhenAny(call, world.Routines.DelayAsync(EndWithin)) != call && sender.Process.Fault is null)
        {
            world.Verdicts.Add("relay", $"message {serial} of {sender.Process.Machine} does not end");
        }
        if (await call is not { } result)
        {
            return;
        }
        var answers = result.Answers.Where(static answer => !answer.IsEmpty).Select(Split).ToList();
        if (answers.Exists(answer => answer.Serial != serial) || answers.Distinct().Count() != answers.Count)
        {
            world.Verdicts.Add("relay", $"message {serial} has the answers {string.Join(", ", answers)}");
        }
        if (isTracked && result.HasMajority)
        {
            Acknowledged++;
            await world.Routines.DelayAsync(NoticeWithin);
            foreach (var deaf in listeners.Where(each => each.Process is { IsServing: true, Fault: null }
                && !each.Received.Contains(serial) && each.MissedAt < began))
            {
                world.Verdicts.Add("relay", $"{deaf.Process.Machine} has missed message {serial} without notice");
            }
        }
    }

    private static byte[] Pair(int from, int serial) =>
        [.. BitConverter.GetBytes(from), .. BitConverter.GetBytes(serial)];

    private static (int From, int Serial) Split(ReadOnlyMemory<byte> bytes) =>
        (BitConverter.ToInt32(bytes.Span), BitConverter.ToInt32(bytes.Span[sizeof(int)..]));

    private sealed class Subscriber(int number, NodeProcess process, IMemberRelay relay) : IRelayReceiver
    {
        private readonly Dictionary<int, int> _lastOfSender = [];

        public int Number => number;

        public NodeProcess Process => process;

        public IMemberRelay Relay => relay;

        public ulong? Origin => process.Keys.Node.Membership.List?.Origin;

        public HashSet<int> Received { get; } = [];

        public Instant MissedAt { get; private set; }

        public ReadOnlyMemory<byte> Receive(ReadOnlyMemory<byte> message)
        {
            var (from, serial) = Split(message);
            if (_lastOfSender.GetValueOrDefault(from) is var last && serial <= last)
            {
                process.World.Verdicts.Add("relay", $"{process.Machine} gets message {serial} after {last}");
            }
            Received.Add(_lastOfSender[from] = serial);
            return Pair(number, serial);
        }

        public void Missed() => MissedAt = process.World.Scheduler.Now;
    }
}
