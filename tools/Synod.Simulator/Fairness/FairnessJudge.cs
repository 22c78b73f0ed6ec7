using Synod.Paxos;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Nodes;

namespace Synod.Simulator.Fairness;

/// <summary>How a request has ended.</summary>
/// <param name="Error">Null if it is done.</param>
/// <param name="IsBusy">Whether the error says only that others use the key.</param>
/// <param name="IsUnknown">Whether it says that a change may have happened.</param>
internal readonly record struct Answer(string? Error = null, bool IsBusy = false, bool IsUnknown = false);

/// <summary>
/// Each request on a contended key ends within the round trips that docs/concepts/guarantees.md states. It fails only
/// when its time runs out before that, and never for lack of a majority.
/// </summary>
/// <param name="world">The members.</param>
/// <param name="longest">The longest round trip between two of them.</param>
/// <param name="isPatient">Whether the time of a request never runs out.</param>
internal sealed class FairnessJudge(RegisterWorld world, TimeSpan longest, bool isPatient)
{
    private const int RoundTripsPerVoter = 4;
    private const int RoundTripsPerRival = 8;

    /// <summary>A round trip includes the syncs, the timers and the way to the client.</summary>
    private static readonly TimeSpan LocalTime = TimeSpan.FromMilliseconds(25);

    /// <summary>How long the others wait for a member that has stopped answering.</summary>
    private static readonly TimeSpan SilenceTime = TimeSpan.FromSeconds(1);

    /// <summary>The shortest time that an API gives a request. A change can stop waiting after half of it.</summary>
    private static readonly TimeSpan PatienceMin = TimeSpan.FromSeconds(2.5);

    private readonly List<Request> _open = [];

    public TimeSpan RoundTrip => longest + LocalTime;

    /// <summary>The clients with requests of several steps: transactions, updates, waits and S3's puts.</summary>
    public int Rivals { get; set; }

    /// <summary>The limit for a request on a key without <see cref="Rivals"/>.</summary>
    public TimeSpan TimeOfOneRequest => RoundTrip * RoundTripsPerVoter * world.Machines.Count;

    public int Done { get; private set; }

    public int Renewals { get; private set; }

    public bool IsQuiet => _open.TrueForAll(static request => request.Process.IsPaused);

    private TimeSpan Limit => TimeOfOneRequest + (RoundTrip * RoundTripsPerRival * Rivals)
        + (world.Machines.Any(static machine => machine.IsPaused) ? SilenceTime : TimeSpan.Zero);

    /// <summary>Makes a request, and judges its end.</summary>
    public async Task TimeAsync(RegisterProcess process, string name, Func<Task<Answer>> call)
    {
        var request = new Request(process, name, world.Scheduler.Now);
        _open.Add(request);
        var answer = await call();
        _open.Remove(request);

        // A time limit ends by the clock of the member, which drifts.
        var took = process.Clock.Read(world.Scheduler.Now) - process.Clock.Read(request.Began);
        if (answer.Error is not null && !IsOutOfTime(answer, took))
        {
            world.Verdicts.Add("fairness", $"{request} fails after {Describe(took)}: {answer.Error}");
        }
        else if (took > Limit)
        {
            world.Verdicts.Add("fairness", $"{request} takes {Describe(took)}");
        }

        Done += answer.Error is null ? 1 : 0;
    }

    /// <summary>A holder has asked for a renewal in time.</summary>
    public void Renewed(RegisterProcess process, bool isLost)
    {
        Renewals++;
        if (isLost && !process.IsPaused)
        {
            world.Verdicts.Add("holder", $"the holder at {process.Machine} renews in time, and loses its lock");
        }
    }

    public void Close()
    {
        foreach (var request in _open.Where(static request => !request.Process.IsPaused))
        {
            world.Verdicts.Add("fairness", $"{request} never ends");
        }
    }

    /// <summary>Only a change that is on its way at the end of its time has an unknown outcome.</summary>
    private bool IsOutOfTime(Answer answer, TimeSpan took) => !isPatient && (answer.IsUnknown
        ? took >= PatienceMin && took <= TimeOfOneRequest
        : answer.IsBusy && took >= PatienceMin / 2);

    private string Describe(TimeSpan took) => $"{took / RoundTrip:F1} of {Limit / RoundTrip:F0} round trips";

    private sealed class Request(RegisterProcess process, string name, Instant began)
    {
        public RegisterProcess Process => process;

        public Instant Began => began;

        public override string ToString() => $"{name} at {process.Machine} from {began.Nanoseconds / 1_000_000} ms";
    }
}
