using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Synod.Contracts.Messages;
using Synod.Registers.Repair;
using Synod.Simulation.Registers;

namespace Synod.Simulation.Planted;

/// <summary>A bug in the surroundings of nodes with registers; see <see cref="PlantedBug"/>.</summary>
/// <param name="Name">A short name.</param>
/// <param name="What">What is wrong.</param>
/// <param name="WithinSeeds">It must be found by then, counting seeds from 1.</param>
/// <param name="Change">What it changes of a world's options.</param>
/// <param name="Prepare">What it does to a world that was built.</param>
internal sealed record RegisterBug(
    string Name, string What, int WithinSeeds, Func<RegisterWorldOptions, RegisterWorldOptions> Change,
    Action<RegisterWorld> Prepare)
{
    private static readonly TimeSpan BackupAge = TimeSpan.FromMilliseconds(500);

    public static IReadOnlyList<RegisterBug> All { get; } =
    [
        new("skipped sync", "syncs do nothing and report success", 20,
            static o => o with { SyncsAreLies = true }, static _ => { }),
        new("restored backup", "an operator puts back an older copy of the data directory", 40,
            static o => o, RestoreBackups),
        new("ballot after restart", "P1: a node uses its ballots again after a restart", 20,
            static o => o, BallotReuse.AfterRestart),
        new("ballot after timeout", "P2: a proposer keeps its ballot after an Accept has timed out", 60,
            static o => o, BallotReuse.AfterTimeout),
        new("forgotten promises", "an acceptor that restarts does not refuse the rounds up to its mark", 100,
            static o => o with { Nodes = 3, Spares = 0 }, ForgottenPromises.Plant),
        Api("unasked retry", "a client library repeats changes on its own", 20, new() { RetriesUnasked = true }),
        Api("guessed failure", "a client is told \"not done\" when the outcome is unknown", 40,
            new() { GuessesNotDone = true }),
        Api("fast clocks", "the clocks of all nodes run at twice their speed", 40, new() { ClocksAreFast = true }),
        new("relabelled packets", "packets of an older configuration arrive with the number of the newer one", 60,
            static o => o with { Spares = 4, MembersChangeEvery = TimeSpan.FromMilliseconds(300) }, Relabel),
        new("digests of keys", "a digest covers the keys of its range, but not their ballots", 40,
            static o => o with { Registers = o.Registers with { CatchUpEvery = TimeSpan.FromMilliseconds(500) } },
            HideBallots),
    ];

    /// <summary>Runs worlds until one shows the bug.</summary>
    /// <returns>The seed and what was seen; seed 0 if the bug was not found.</returns>
    public (ulong Seed, string Verdict) Hunt()
    {
        for (var seed = 1UL; seed <= (ulong)WithinSeeds; seed++)
        {
            var world = RandomRegisterWorld.Run(Change(RandomRegisterWorld.OptionsOf(seed)), Prepare);
            if (world.Violations.Count > 0)
            {
                return (seed, world.Violations[0]);
            }
        }
        return (0, "not found");
    }

    private static RegisterBug Api(string name, string what, int within, RegisterApiBugs bugs) =>
        new(name, what, within, o => o with { Apis = bugs }, static _ => { });

    /// <summary>One machine is restored repeatedly, because the other acceptors hide most single restores.</summary>
    private static void RestoreBackups(RegisterWorld world)
    {
        for (var at = BackupAge; at + BackupAge < world.Options.Chaos; at += BackupAge * 1.5)
        {
            RestoreBackup(world, at);
        }
    }

    private static void RestoreBackup(RegisterWorld world, TimeSpan takenAt) => world.Scheduler.After(takenAt, () =>
    {
        var machine = world.Machines[(int)(world.Options.Seed % (ulong)world.Options.Nodes)];
        var backup = machine.Medium.Clone();
        world.Scheduler.After(BackupAge, () =>
        {
            if (machine.Process is not null)
            {
                machine.LosePower();
                machine.PutBack(backup);
                machine.Boot();
            }
        });
    });

    /// <summary>Where both nodes hold a key, the receiver gets its own digest instead of the sender's.</summary>
    private static void HideBallots(RegisterWorld world) => world.Network.Forge = (from, to, _, frame) =>
    {
        if (DigestsOf(world, from) is { } sent && DigestsOf(world, to) is { } own
            && frame.AsSpan().IndexOf(MemoryMarshal.AsBytes(sent.AsSpan())) is >= 0 and var offset)
        {
            ulong[] forged = [.. sent.Zip(own, static (theirs, ours) => theirs != 0 && ours != 0 ? ours : theirs)];
            MemoryMarshal.AsBytes(forged.AsSpan()).CopyTo(frame.AsSpan(offset));
        }
        return frame;
    };

    private static ulong[]? DigestsOf(RegisterWorld world, int machine) =>
        world.Machines[machine].Process?.Node.Table.Digests.DigestsOf(HashRange.All);

    private static void Relabel(RegisterWorld world) => world.Network.Forge = (_, to, _, frame) =>
    {
        if (PacketStart.KindOf(frame) == PacketKind.Registers
            && world.Machines[to].Process is { IsRunning: true } process)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(
                frame.AsSpan(PacketStart.Bytes), process.Node.Membership.Configuration);
        }
        return frame;
    };
}
