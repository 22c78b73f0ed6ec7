using Synod.Registers.Contents;
using Synod.Registers.Storage;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Clients;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers.Transactions;

/// <summary>A planted bug of an API in front of the registers.</summary>
internal enum TransactionBug
{
    None,

    /// <summary>The changes of a transaction are submitted one by one.</summary>
    SeparateChanges,

    /// <summary>The keys of a transaction are read one after the other.</summary>
    SeparateReads,

    /// <summary>"Not done" where the outcome is unknown.</summary>
    GuessedFailure,
}

/// <summary>A random world of registers, with all its faults, whose clients use several keys at once.</summary>
internal sealed class TransactionWorld
{
    public const int TimeToLiveMost = 150;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan FinishWithin = TimeSpan.FromSeconds(60);

    private readonly TransactionClient[] _clients;

    private TransactionWorld(ulong seed, long length, TransactionBug bug)
    {
        var (options, chance) = (RandomRegisterWorld.OptionsOf(seed, length), new Chance(seed ^ 0x7A5));
        if (seed % 3 == 0)
        {
            // The keys of nearly every commit record then lie in lists.
            options = options with { Registers = options.Registers with { RecordKeyBytesMax = 12 } };
        }
        Registers =
            new RegisterWorld(options with { Clients = 0, HasWatcher = false, Function = new AccessFunction() });
        _clients = [.. Enumerable.Range(0, options.Clients).Select(_ => new TransactionClient(this, chance.Fork()))];
        Keys =
        [
            .. Enumerable.Range(0, chance.Between(1, 5)).Select(KeyNames.ListAt),
            .. Enumerable.Range(0, chance.Between(2, 8)).Select(KeyNames.ValueAt),
        ];
        Bug = bug;
    }

    public RegisterWorld Registers { get; }

    public TransactionBug Bug { get; }

    public IReadOnlyList<string> Keys { get; }

    /// <summary>The operation with the number n is at the index n - 1.</summary>
    public List<TransactionOperation> History { get; } = [];

    public IReadOnlyList<string> Violations => Registers.Violations;

    /// <summary>Runs a world: faults, then repair, then the judgement.</summary>
    public static TransactionWorld Run(
        ulong seed, long length = 1, TransactionBug bug = TransactionBug.None, Action<RegisterWorld>? prepare = null)
    {
        var run = new TransactionWorld(seed, length, bug);
        var world = run.Registers;
        prepare?.Invoke(world);
        RandomRegisterWorld.Roughen(world, new Chance(seed ^ 0x20F));
        world.Start();
        Array.ForEach(run._clients, static client => client.Start());
        run.WatchClients();
        world.Faults.Start();
        world.Run(world.Options.Chaos);
        world.ClientsRest = true;
        world.Heal();
        if (run.Finish() is { } problem)
        {
            world.Verdicts.Add("liveness", $"{problem}: {world.Describe()}");
        }
        else
        {
            CycleJudge.Judge(world.Verdicts, run.History);
        }
        return run;
    }

    private void WatchClients()
    {
        Array.ForEach(_clients, static client => client.GiveUpIfDead());
        Registers.Scheduler.After(LookEvery, WatchClients);
    }

    /// <summary>
    /// Without the help of a client, nothing of a transaction may stay. Then each node must commit one.
    /// </summary>
    private string? Finish()
    {
        var core = Registers.Core;
        if (!Registers.Until(FinishWithin, () => Array.TrueForAll(_clients, static client => client.Pending is null)
            && core.All(static m => m.IsWell && m.Process!.Node is { IsServing: true, Membership.IsComplete: true })))
        {
            return "not all members serve, or not all requests are answered";
        }
        if (!Registers.Until(FinishWithin, () => core.All(machine => Keys.All(key =>
            machine.Process is { IsRunning: true } process && RegisterContent.TransactionsOf(
                process.Node.Table.Find(System.Text.Encoding.ASCII.GetBytes(key)).AcceptedValue).IsEmpty))))
        {
            return "an intent or a commit record stays";
        }
        foreach (var machine in core)
        {
            var end = Registers.Scheduler.Now + FinishWithin;
            do
            {
                _clients[0].Run(machine.Process!, [.. Keys.Select(static key =>
                    new Access(key, key[0] == KeyNames.List ? AccessKind.Read : AccessKind.Delete))]);
                Registers.Run(LookEvery);
                if (!Registers.Until(end - Registers.Scheduler.Now, () => _clients[0].Pending is null)
                    || Registers.Scheduler.Now > end)
                {
                    return $"{machine} commits no transaction";
                }
            }
            while (History[^1].Ending != Ending.Done);
        }
        var lists = History[^1].Accesses.Count(static access => access.IsOfList && access.Found.Length > 0);
        return Registers.Until(FinishWithin * 2, () => core.All(machine =>
            machine.Process?.Node is { } node && node.Count - CountBarePromisesOfKeyLists(node.Table) <= lists))
            ? null : "registers without content stay";
    }

    /// <summary>
    /// An interrupted round can leave a promise without a value until the next restart. The last transactions replace
    /// those of the clients' keys, but no round follows in the lists of a commit record.
    /// </summary>
    private static int CountBarePromisesOfKeyLists(RegisterTable table)
    {
        var count = 0;
        for (ReadOnlyMemory<byte> key = new byte[] { 0xFF }; table.TryNext(key.Span, false, out key, out var state);)
        {
            count += state.AcceptedValue is null ? 1 : 0;
        }
        return count;
    }
}
