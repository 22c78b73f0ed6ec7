using System.Text;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Requests;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;

namespace Synod.Simulation.WholeNodes.Services;

/// <summary>
/// Clients that move amounts between registers in transactions, as Redis clients do. Each account also counts its
/// transfers. So a part of a transaction changes the sum, and a lost one lowers a count.
/// </summary>
internal sealed class Transfers(NodeWorld world, Chance chance)
{
    /// <summary>More than a backup reads at once.</summary>
    private const int Accounts = 36;
    private const int Clients = 3;

    private static readonly int[] All = [.. Enumerable.Range(0, Accounts)];

    /// <summary>For each account, when the transfer with each count was acknowledged.</summary>
    private readonly SortedList<int, Instant>[] _acknowledged =
        Array.ConvertAll(All, static _ => new SortedList<int, Instant>());

    private readonly Dictionary<NodeProcess, (long Begun, long Done)> _requests = [];
    private readonly List<(Instant Until, long? Sum)> _earlierSums = [];

    /// <summary>Null after a recovery, which can keep a part of a transaction.</summary>
    private long? _sum = 0;
    private int _losses;

    public int PauseMillisecondsMax { get; set; } = 400;

    public int Done { get; private set; }

    public void Start()
    {
        world.ClusterLost += AcceptLoss;
        for (var client = 0; client < Clients; client++)
        {
            world.Routines.Start(RunAsync);
        }
    }

    public (long Begun, long Done) RequestsAt(NodeProcess process) => _requests.GetValueOrDefault(process);

    /// <summary>Reads all accounts. They must have each transfer that was acknowledged before the instant.</summary>
    /// <returns>False if the request has failed.</returns>
    public Task<bool> AuditAsync(NodeMachine at, Instant keptBefore) => CallAsync(at, All, amount: 0, keptBefore);

    private async Task RunAsync()
    {
        while (true)
        {
            await world.Routines.DelayAsync(chance.Between(1, PauseMillisecondsMax));
            if (!world.Clients.Rest && world.Machines.Where(static m => m.Reachable is not null).ToList()
                is [_, ..] nodes)
            {
                var (first, now) = (chance.Below(Accounts), world.Scheduler.Now);
                int[] pair = [first, (first + chance.Between(1, Accounts - 1)) % Accounts];
                await (chance.OneIn(32)
                    ? AuditAsync(chance.Pick(nodes), now)
                    : CallAsync(chance.Pick(nodes), pair, chance.Between(1, 1000), now));
            }
        }
    }

    private async Task<bool> CallAsync(NodeMachine at, int[] accounts, int amount, Instant keptBefore)
    {
        if (at.Process is not { IsServing: true } process
            || process.Find(StoreName.Registers)?.Registers is not { } registers)
        {
            return false;
        }
        var (request, losses) = (new Request(accounts, amount), _losses);
        _requests[process] = (RequestsAt(process).Begun + 1, RequestsAt(process).Done);
        registers.Submit(request);
        if (await NodeClients.AwaitAsync(process, request.Ended.Task) is not { } found || losses != _losses)
        {
            return false;
        }
        _requests[process] = (RequestsAt(process).Begun, RequestsAt(process).Done + 1);
        foreach (var (account, state) in accounts.Zip(found))
        {
            var known = _acknowledged[account];
            if (known.Any(each => each.Key > state.Count && each.Value < keptBefore)
                || (amount != 0 && !known.TryAdd(state.Count + 1, world.Scheduler.Now)))
            {
                world.Verdicts.Add("transactions", $"account {account} lacks transfer {state.Count + 1} at {at}");
            }
        }
        if (amount == 0 && found.Sum(static state => (long)state.Balance) is var sum && sum != (_sum ??= sum))
        {
            world.Verdicts.Add("transactions", $"the accounts have {sum} at {at} instead of {_sum}");
        }
        Done += amount == 0 ? 0 : 1;
        return true;
    }

    private void AcceptLoss(Instant keptBefore, bool isRecovery)
    {
        // A recovery can change the sum. A restore returns to the one from the time of its backup.
        _earlierSums.Add((world.Scheduler.Now, _sum));
        _sum = isRecovery ? null : _earlierSums.First(each => each.Until >= keptBefore).Sum;
        _losses++;
        foreach (var known in _acknowledged)
        {
            known.Where(each => each.Value >= keptBefore).ToList().ForEach(each => known.Remove(each.Key));
        }
    }

    private readonly record struct Account(int Balance, int Count)
    {
        public static Account Of(RegisterView state) => state.Payload is { } bytes
            ? new(BitConverter.ToInt32(bytes.Span), BitConverter.ToInt32(bytes.Span[sizeof(int)..]))
            : default;

        public ChangeResult Add(int amount) => new()
        {
            Writes = true,
            Payload = (byte[])[.. BitConverter.GetBytes(Balance + amount), .. BitConverter.GetBytes(Count + 1)],
        };
    }

    /// <summary>Moves an amount from the first account to the second. With 0 it only reads.</summary>
    private sealed class Request(int[] accounts, int amount)
        : ComputeRequest([.. accounts.Select(static number => Encoding.ASCII.GetBytes($"account-{number}").AsMemory())])
    {
        private Account[] _found = [];

        public TaskCompletionSource<Account[]?> Ended { get; } = new();

        public override bool IsReadOnly => amount == 0;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
        {
            _found = [.. states.Select(Account.Of)];
            return IsReadOnly ? null : [_found[0].Add(-amount), _found[1].Add(amount)];
        }

        public override void Done() => Ended.SetResult(_found);

        public override void Fail(RegisterFailure failure) => Ended.SetResult(null);
    }
}
