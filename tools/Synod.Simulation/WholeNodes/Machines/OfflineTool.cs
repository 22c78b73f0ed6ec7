using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Simulation.WholeNodes.Files;
using Synod.Storage.Disks;

namespace Synod.Simulation.WholeNodes.Machines;

/// <summary>
/// A command that works on the files of a node that does not run. It takes no time of the world: its actors and timers
/// run within their calls.
/// </summary>
internal sealed class OfflineTool(NodeMachine host) : SimulatedProcess(host)
{
    private Instant _now = host.World.Scheduler.Now;
    private int _changes;

    /// <summary>The power fails after so many changes of files. The command then throws.</summary>
    public int ChangesMax { get; init; } = int.MaxValue;

    public bool HasLostPower => _changes > ChangesMax;

    public override Instant Now => _now;

    /// <summary>Fills the empty disk of a founder, as <c>synod restore</c> does.</summary>
    public void Restore(byte[] backup, params string[] without) => Restore(backup, new RestoreChoices(null, without));

    /// <inheritdoc cref="Restore(byte[], string[])"/>
    public BackupSummary Restore(byte[] backup, RestoreChoices choices) => Restoration.Run(
        this, Host.Settings.ToSettings(Host), () => new ArchiveReader(new MemoryStream(backup), null, default),
        choices, store => Host.World.Options.PlanOf(store, this));

    /// <summary>Prepares the empty disk of a founder, as <c>synod init</c> does.</summary>
    public void Init() => NewDirectory.Init(this, Host.Settings.ToSettings(Host));

    /// <summary>Makes a member a cluster of its own, as <c>synod recover</c> does.</summary>
    public void Recover()
    {
        using var survivor = new Survivor(this, NodeDisk.DataDirectory);
        if (survivor.MayBeIncomplete)
        {
            Host.World.Verdicts.Add("ready", $"{Host} was ready, but cannot be recovered");
        }
        var recovery = survivor.RecoverAsync(
            Host.Url.ToString(), revisions: null,
            NodeWorld.OtherStores.Append(NodeWorld.Tree).Select(store => Host.World.Options.PlanOf(store, this)));
        Check.That(recovery.IsCompleted);
        recovery.GetAwaiter().GetResult();
    }

    public override IActor CreateActor(
        string name, Func<Instant, Instant> turn, Action<IActor, Exception> failed, ActorRole role = ActorRole.Plain) =>
        new InlineActor(this, name, turn);

    public override void Pause() => _now += TimeSpan.FromMilliseconds(5);

    public override bool Blocks(DiskOperation operation) => true;

    public override void MayEnd()
    {
        if (_changes++ == ChangesMax)
        {
            Host.Disk.EndProcess(losesPower: true);
        }
        if (HasLostPower)
        {
            throw new ProcessEndedException();
        }
    }

    protected override void After(TimeSpan time, Action action)
    {
        _now += time;
        action();
    }

    private sealed class InlineActor(OfflineTool tool, string name, Func<Instant, Instant> turn) : IActor
    {
        public string Name => name;

        public Instant LastTurn => tool.Now;

        public void Start() => Wake();

        public void Wake() => turn(tool.Now);

        public void TurnOrWake() => Wake();

        public void TurnOrWake(Func<Instant, Instant> other) => Wake();

        public bool Stop(TimeSpan timeout) => true;

        public void Dispose()
        {
        }
    }
}
