using Synod.Explorer;
using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise.Judging;

/// <summary>Explains a counter-example with a diagram.</summary>
internal sealed class Report(CounterExample example)
{
    private readonly Run _run = example.Run;
    private readonly Level _level = example.Run.Level;

    public static void WriteError(Exception error, TextWriter output)
    {
        output.WriteLine("A step has thrown an exception, which counts as a crash of its process:");
        output.WriteLine(error);
    }

    public void Write(TextWriter output)
    {
        var chosen = string.Join(" and ", _run.Tally.Chosen.Select(value => $"\"{value}\""));
        if (example.Stall is { } stall)
        {
            var names = stall.Acceptors.Select(_level.NameOf).ToArray();
            var acceptors = $"{string.Join(", ", names[..^1])} and {names[^1]}";
            output.WriteLine("wrong. There is no progress with a sound majority.");
            output.WriteLine(
                $"From step {example.Length + 1} on, {_level.NameOf(stall.Proposer)} reaches {acceptors} "
                + "without any loss. No other process runs.");
            var result = chosen.Length == 0 ? "no value is chosen" : $"only {chosen} is chosen, which no client wanted";
            output.Write(Draw(EndOfSecondAttempt(), $"after {QuietPeriod.AttemptsMax} attempts, {result}"));
        }
        else
        {
            output.WriteLine($"wrong. Two values are chosen in {example.Length} steps.");
            output.Write(Draw(example.Length, $"both {chosen} are chosen"));
        }
        if (_run.Events.FirstOrDefault(happened => happened.Error is not null) is { Error: { } error })
        {
            WriteError(error, output);
        }
    }

    private int EndOfSecondAttempt() =>
        _run.Steps.Index().Skip(example.Length).Where(step => step.Item is Attempt).ElementAt(2).Index;

    private string Draw(int length, string closing)
    {
        var lanes = Enumerable.Range(0, _level.Processes).Select(_level.NameOf);
        var rows = _run.Events.Take(length).Select(happened => new TraceStep(default, RowOf(happened)));
        return SpaceTimeDiagram.Draw(new Trace([.. lanes], Initial: 0, [.. rows]), closing);
    }

    private WorldEvent RowOf(Event happened)
    {
        var process = happened.Step.Process;
        var result = happened switch
        {
            { Error: { } error } => $" (throws {error.GetType().Name}, and restarts)",
            { Chosen: { } value } => $" ({value} is chosen)",
            { Sent: null } when !_level.IsProposer(process) => " (no answer)",
            _ => "",
        };
        return happened.Step switch
        {
            Delivery delivery => new(Describe(delivery.Message) + result, process, EventMark.Receives, delivery.Sender),
            Crash => new("crashes and restarts", process, EventMark.Crashes),
            _ when happened.Sent is Prepare prepare => new($"begins ballot {NameOf(prepare.Ballot)}", process),
            _ => new("begins a ballot" + result, process),
        };
    }

    private string Describe(object message) => message switch
    {
        Prepare prepare => $"Prepare {NameOf(prepare.Ballot)}",
        Promise { AcceptedValue: null } promise => $"Promise {NameOf(promise.Ballot)}, accepted nothing",
        Promise promise =>
            $"Promise {NameOf(promise.Ballot)}, accepted {promise.AcceptedValue} at {NameOf(promise.AcceptedBallot)}",
        Accept accept => $"Accept {NameOf(accept.Ballot)} = {accept.Value}",
        _ => throw new ArgumentException($"No process receives {message}.", nameof(message)),
    };

    private string NameOf(Ballot ballot)
    {
        for (var proposer = 0; proposer < _level.Proposers; proposer++)
        {
            if (ballot.Node == Run.NodeOf(proposer) && ballot.Incarnation == Configuration.FirstIncarnation)
            {
                return $"{ballot.Round}.{_level.NameOf(proposer)}";
            }
        }
        return ballot.ToString();
    }
}
