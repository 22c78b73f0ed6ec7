using Synod.Contracts;
using Synod.Node.Stores.Registers.Calls;
using Synod.Registers;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Applications;

/// <summary>The calls of an application in a simulated process.</summary>
internal sealed class ApplicationProcess : ICallHost
{
    private readonly Chance _chance;
    private readonly Dictionary<CancellationTokenSource, ITimer> _deadlines = [];

    public ApplicationProcess(RegisterProcess process, IPeers peers, Chance chance, TimeSpan timeToLive)
    {
        _chance = chance;
        Process = process;
        Time = new ProcessTime(process);
        Links = new CallLinks(peers, () => Serving, Time, chance.Next());
        Calls = new ValueCalls(this);
        Updates = new RegisterUpdates(Calls);
        Locks = new RegisterLocks(Calls, timeToLive);
    }

    public RegisterProcess Process { get; }

    public CallLinks Links { get; }

    public ValueCalls Calls { get; }

    public RegisterUpdates Updates { get; }

    public RegisterLocks Locks { get; }

    /// <summary>Whether its calls go to other voters, as those of a learner do.</summary>
    public bool ActsAsLearner { get; init; }

    public TimeProvider Time { get; }

    public TimeSpan RequestTimeout => Process.Machine.World.Options.Registers.RequestTimeout * 2;

    public IRegisterNode? Voter => ActsAsLearner ? null : Serving;

    public VoterCalls OtherVoters => Links.Voters;

    private RegisterNode? Serving => Process.Node.IsServing ? Process.Node : null;

    public ulong NextRandom() => _chance.Next();

    public Task RunAsync(Action code)
    {
        var ended = new TaskCompletionSource();
        Process.Deliver(_chance.Milliseconds(0.01, _chance.OneIn(32) ? 30 : 0.1), () =>
        {
            code();
            ended.SetResult();
        });
        return ended.Task;
    }

    public ILockTerm BeginTerm() => new Term(this, Time.GetUtcNow());

    private sealed class Term(ApplicationProcess host, DateTimeOffset began) : ILockTerm
    {
        public TimeSpan RestOf(TimeSpan duration) =>
            TimeSpan.FromTicks(Math.Max(0, (began + duration - host.Time.GetUtcNow()).Ticks));

        public void CancelAfter(CancellationTokenSource source, TimeSpan duration)
        {
            host._deadlines.GetValueOrDefault(source)?.Dispose();
            host._deadlines[source] =
                host.Time.CreateTimer(_ => source.Cancel(), null, RestOf(duration), Timeout.InfiniteTimeSpan);
        }
    }
}
