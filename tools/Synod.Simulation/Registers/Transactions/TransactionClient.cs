using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Registers.Requests;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers.Transactions;

/// <summary>A client with one request at a time: a read, a change, a scan or a transaction of any kind.</summary>
internal sealed class TransactionClient(TransactionWorld owner, Chance chance)
{
    private const int KeysMost = 4;

    private RegisterWorld World => owner.Registers;

    public TransactionOperation? Pending { get; private set; }

    public void Start() => World.Scheduler.After(chance.Between(TimeSpan.Zero, World.Options.ThinkMost), Act);

    /// <summary>Runs a transaction whose locks carry its changes.</summary>
    public void Run(RegisterProcess process, Access[] accesses) =>
        process.Node.Submit(new Changes(this, Begin(process, accesses), declines: false));

    public void GiveUpIfDead()
    {
        if (Pending is { Process.IsDead: true })
        {
            Pending = null;
            Start();
        }
    }

    private TransactionOperation Begin(RegisterProcess process, Access[] accesses)
    {
        Pending = new TransactionOperation((ulong)owner.History.Count + 1, accesses, process, World.Scheduler.Now);
        owner.History.Add(Pending);
        return Pending;
    }

    private void Act()
    {
        if (World.ClientsRest)
        {
            return;
        }
        if (chance.Pick(World.Machines) is not { Process: { IsRunning: true } process, IsUnresponsive: false })
        {
            Start();
            return;
        }
        var (kind, isRead) = (chance.Below(16), chance.OneIn(3));
        if (World.Options.HasScanner && chance.OneIn(4))
        {
            kind = 15;
        }
        var keys = Enumerable.Range(0, kind < 4 ? 1 : chance.Between(2, KeysMost)).Select(_ => chance.Pick(owner.Keys));
        var operation = Begin(process, kind == 15 ? [] : [.. keys.Distinct().Select(key => Draw(key, isRead))]);
        if (owner.Bug == TransactionBug.SeparateChanges && kind is >= 4 and < 15 && !isRead)
        {
            var left = operation.Accesses.Length;
            Array.ForEach(
                operation.Accesses, a => process.Node.Submit(new Change(this, operation, a, () => --left == 0)));
            return;
        }
        if (owner.Bug == TransactionBug.SeparateReads && kind is >= 4 and < 15 && isRead)
        {
            ReadFrom(operation, 0);
            return;
        }
        process.Node.Submit(kind switch
        {
            < 4 when isRead => new Read(this, operation, 0),
            < 4 => new Change(this, operation, operation.Accesses[0], static () => true),
            15 => new TransactionScan(owner, operation, End) { Shortcut = DrawShortcut() },
            < 10 when !isRead => new Changes(this, operation, declines: chance.OneIn(10)) { Waits = !chance.OneIn(4) },
            _ => new Computation(this, operation, isRead),
        });
    }

    private ScanShortcut? DrawShortcut() => chance.Pick<ScanShortcut?>([null, new KeyTally(), new CopyWalk()]);

    private void ReadFrom(TransactionOperation operation, int index) =>
        operation.Process.Node.Submit(new Read(this, operation, index));

    private Access Draw(string key, bool isRead) =>
        isRead || chance.OneIn(5) ? new(key, AccessKind.Read)
        : key[0] == Clients.KeyNames.List ? new(key, AccessKind.Append)
        : chance.OneIn(3) ? new(key, AccessKind.Delete)
        : new(key, AccessKind.Put, chance.OneIn(2) ? 0 : chance.Between(5, TransactionWorld.TimeToLiveMost));

    /// <summary>Some computations take time on another thread, and a few outlast the patience of all others.</summary>
    private Instant DrawEndOfComputation() => World.Scheduler.Now + chance.Between(
        TimeSpan.Zero,
        chance.OneIn(200) ? World.Options.Registers.RequestTimeout * 1.5
            : chance.OneIn(8) ? TimeSpan.FromMilliseconds(TransactionWorld.TimeToLiveMost / 3) : TimeSpan.Zero);

    private void End(TransactionOperation operation, RegisterFailure? failure)
    {
        operation.Endings++;
        if (operation != Pending)
        {
            return;
        }
        operation.Ending = failure is null ? Ending.Done
            : failure == RegisterFailure.Unknown && owner.Bug != TransactionBug.GuessedFailure ? Ending.Unknown
            : Ending.NotDone;
        operation.EndedAt = operation.Ending == Ending.Unknown ? operation.EndedAt : World.Scheduler.Now;
        World.Scheduler.Note(TraceKind.Ended, operation.Number, (ulong)operation.Ending);
        if (World.Scheduler.IsRead)
        {
            World.Scheduler.Say($"client {operation} {failure}");
        }
        Pending = null;
        Start();
    }

    private sealed class Change(
        TransactionClient client, TransactionOperation operation, Access access, Func<bool> isLast)
        : ChangeRequest(access.KeyBytes, access.Encode(operation.Number))
    {
        public override void Done(ReadOnlyMemory<byte> outcome)
        {
            access.Take(outcome);
            if (isLast())
            {
                client.End(operation, null);
            }
        }

        public override void Fail(RegisterFailure failure)
        {
            if (operation.Endings == 0 || operation.Accesses.Length == 1)
            {
                client.End(operation, operation.Accesses.Length == 1 ? failure : RegisterFailure.Unknown);
            }
        }
    }

    private sealed class Read(TransactionClient client, TransactionOperation operation, int index)
        : ReadRequest(operation.Accesses[index].KeyBytes)
    {
        public override bool ReadsTimeToLive => operation.Number % 2 == 0;

        public override void Done(in RegisterView state)
        {
            operation.Accesses[index].Take(state);
            if (index + 1 < operation.Accesses.Length)
            {
                client.ReadFrom(operation, index + 1);
                return;
            }
            client.End(operation, null);
        }

        public override void Fail(RegisterFailure failure) => client.End(operation, failure);
    }

    private sealed class Changes(TransactionClient client, TransactionOperation operation, bool declines)
        : ChangesRequest(
        [.. operation.Accesses.Select(static access => access.KeyBytes)],
        [.. operation.Accesses.Select(access => access.Encode(operation.Number))])
    {
        public override bool Accepts(ReadOnlySpan<byte> outcome) => !declines;

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted)
        {
            for (var i = 0; i < outcomes.Count; i++)
            {
                operation.Accesses[i].Take(outcomes[i]);
            }
            client.End(operation, hasCommitted ? null : RegisterFailure.ChangeFailed);
        }

        public override void Fail(RegisterFailure failure) => client.End(operation, failure);
    }

    private sealed class Computation(TransactionClient client, TransactionOperation operation, bool isRead)
        : ComputeRequest([.. operation.Accesses.Select(static access => access.KeyBytes)])
    {
        private (IReadOnlyList<RegisterView>? States, Instant End) _attempt;

        public override bool IsReadOnly => isRead;

        public override bool ReadsTimeToLive => operation.Number % 2 == 0;

        public override IReadOnlyList<ChangeResult> Compute(IReadOnlyList<RegisterView> states) =>
        [
            .. operation.Accesses.Select((access, i) =>
            {
                access.Take(states[i]);
                return new AccessFunction().Apply(states[i], access.Encode(operation.Number));
            }),
        ];

        public override void Done() => client.End(operation, null);

        public override void Fail(RegisterFailure failure) => client.End(operation, failure);

        internal override bool IsComputing(IReadOnlyList<RegisterView> states)
        {
            _attempt = states == _attempt.States ? _attempt : (states, client.DrawEndOfComputation());
            return client.World.Scheduler.Now < _attempt.End;
        }
    }
}
