using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise.Judging;

/// <summary>A step that has happened, with its results.</summary>
internal sealed record Event(Step Step, object? Sent = null, Value? Chosen = null, Exception? Error = null);

/// <summary>
/// One run of a cluster. It begins with new processes, never goes back, and delivers only messages that were sent. So
/// every run can really happen, whichever search has selected its steps.
/// </summary>
internal sealed class Run
{
    private readonly Func<IRoles> _createRoles;
    private readonly List<IProcess> _processes = [];
    private readonly List<Delivery> _network = [];
    private readonly List<Event> _events = [];

    public Run(Level level, Func<IRoles> createRoles)
    {
        Level = level;
        _createRoles = createRoles;
        for (var proposer = 0; proposer < level.Proposers; proposer++)
        {
            _processes.Add(new ProposerProcess(createRoles, NodeOf(proposer), (char)('a' + proposer), Tally));
        }
        foreach (var voter in Tally.Cluster.Voters)
        {
            _processes.Add(new AcceptorProcess(createRoles, voter));
        }
    }

    public Level Level { get; }

    public Tally Tally { get; } = new();

    /// <summary>All messages that were sent. Each can arrive at any time, and any number of times.</summary>
    public IReadOnlyList<Delivery> Network => _network;

    public IReadOnlyList<Event> Events => _events;

    public IEnumerable<Step> Steps => _events.Select(happened => happened.Step);

    public static NodeId NodeOf(int proposer) => new((uint)(Level.Acceptors + 1 + proposer));

    public object StateOf(int process) => _processes[process].State;

    /// <summary>Starts another run of the same answer, and applies the steps to it.</summary>
    public Run Replay(IEnumerable<Step> steps)
    {
        var run = new Run(Level, _createRoles);
        foreach (var step in steps)
        {
            run.Apply(step);
        }
        return run;
    }

    /// <summary>Applies a step if it is possible, and returns the messages that it sends.</summary>
    public Delivery[] Apply(Step step)
    {
        if (Tally.HasTwoValues || (step is Delivery delivery && _network.LastIndexOf(delivery) < 0))
        {
            return [];
        }
        var happened = Execute(step);
        if (happened.Sent is Accepted vote)
        {
            var chosen = Tally.Count(vote);
            happened = happened with { Chosen = chosen };
        }
        _events.Add(happened);
        var deliveries = Address(step, happened.Sent);
        _network.AddRange(deliveries);
        return deliveries;
    }

    private Event Execute(Step step)
    {
        var process = _processes[step.Process];
        if (step is Crash)
        {
            process.Restart();
            return new Event(step);
        }
        try
        {
            var sent = process.Handle(step);
            return new Event(step, sent);
        }
        catch (Exception error)
        {
            // Paxos tolerates a crash, so only its consequences can fail the answer. The report shows the exception.
            process.Restart();
            return new Event(step, Error: error);
        }
    }

    private Delivery[] Address(Step cause, object? message) => message switch
    {
        Prepare or Accept => ToAllAcceptors(cause.Process, message),
        Promise => [new Delivery(((Delivery)cause).Sender, cause.Process, message)],
        _ => [],
    };

    private Delivery[] ToAllAcceptors(int sender, object message) =>
        [.. Enumerable.Range(Level.Proposers, Level.Acceptors).Select(to => new Delivery(to, sender, message))];
}
