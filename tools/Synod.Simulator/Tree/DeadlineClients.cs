using Synod.Simulation.Time;
using Synod.Simulator.Apis;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulator.Tree;

/// <summary>
/// Clients that open a session and fall silent. Each sends one more ping, just when the leader proposes that its
/// session is silent or has expired. An answer to that ping promises the whole timeout.
/// </summary>
internal sealed class DeadlineClients
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    private readonly TreeWorld _world;
    private readonly Chance _chance;
    private readonly DeadlineFaults _faults;
    private readonly Dictionary<long, Client> _silent = [];

    public DeadlineClients(TreeWorld world, Chance chance)
    {
        _world = world;
        _chance = chance;
        _faults = new DeadlineFaults(world.World, chance.Fork(), Proposed);
    }

    /// <summary>The verdicts during which a client has sent its ping.</summary>
    public List<Verdict> Pinged { get; } = [];

    /// <summary>The pings during an expiry that no verdict of silence has preceded.</summary>
    public int PingsDuringSuddenExpiry { get; private set; }

    /// <summary>Adds clients until the faults end.</summary>
    public void Start()
    {
        if (_world.World.IsHealed)
        {
            return;
        }
        _world.World.Scheduler.After(_chance.Milliseconds(200, 900), Start);
        if (_chance.Pick(_world.World.Machines).Life is { IsRunning: true } life)
        {
            var client = new Client(new SimulatedPort(_world, life)) { SentAt = _world.Now };
            client.Port.OnFlushed = () => TakeAnswers(client);
            client.Port.Handler.Connect(
                new Handshake(0, (int)s_timeout.TotalMilliseconds, 0, new byte[Frames.PasswordBytes], true));
        }
    }

    private void TakeAnswers(Client client)
    {
        while (client.Port.Arrived.TryDequeue(out var frame))
        {
            if (client.Session == 0)
            {
                client.Session = new JuteReader(frame.AsSpan(2 * sizeof(int))).Long();
                _silent.Add(client.Session, client);
            }
            _world.RecordOf(client.Session).PromisedUntil = client.SentAt + s_timeout;
        }
    }

    private void Proposed(ReadOnlySpan<byte> command)
    {
        var reader = new JuteReader(command);
        if ((CommandKind)reader.Byte() != CommandKind.Verdicts)
        {
            return;
        }
        TreeCommands.ReadBallot(ref reader);
        while (!reader.Rest.IsEmpty)
        {
            var session = reader.Long();
            reader.Long();
            var verdict = (Verdict)reader.Byte();
            if (!_silent.TryGetValue(session, out var client))
            {
                continue;
            }
            if (verdict == Verdict.Expired || (verdict == Verdict.Silent && !client.WasWarned && _chance.OneIn(3)))
            {
                _silent.Remove(session);
                Ping(client, verdict);
            }
            client.WasWarned |= verdict == Verdict.Silent;
        }
    }

    private void Ping(Client client, Verdict verdict)
    {
        if (client.Port.IsBroken)
        {
            return;
        }
        Pinged.Add(verdict);
        PingsDuringSuddenExpiry += verdict == Verdict.Expired && !client.WasWarned ? 1 : 0;
        _faults.DelayVerdict();
        _world.World.Scheduler.After(_chance.ClientDelay(), () =>
        {
            client.SentAt = _world.Now;
            client.Port.Handler.Receive(new Call(OpCode.Ping).ToFrame(Frames.PingXid));
        });
    }

    private sealed record Client(SimulatedPort Port)
    {
        public long Session { get; set; }

        /// <summary>When the last request was sent.</summary>
        public Paxos.Instant SentAt { get; set; }

        /// <summary>Whether a leader has proposed that the session is silent.</summary>
        public bool WasWarned { get; set; }
    }
}
