using System.Buffers;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Tests;

/// <summary>A client of one lease, number 7, which waits for each answer.</summary>
internal sealed class LeaseClient(World world)
{
    private const long Id = 7;

    public delegate void Writing(CommandWriter writer);

    /// <summary>The seconds that the holder was told when it took the lease.</summary>
    public long Grant(Machine machine, long ttlSeconds)
    {
        var asked = world.Scheduler.Now;
        var granted = Assert.IsType<LeaseGrantOutcome>(
            Write(machine, writer => writer.LeaseGrant(new LeaseGrant(Id, ttlSeconds))));
        return LeaseAnswer.Granted(granted.TtlSeconds).SecondsLeft(world.Scheduler.Now - asked);
    }

    /// <summary>
    /// The seconds that the holder was told, after asking as often as it takes; 0 if the lease is over.
    /// </summary>
    public long Renew(Machine machine)
    {
        Renewal? renewal = null;
        Assert.True(
            world.Until(Scenario.ElectionTimeout * 4, () =>
            {
                if (renewal is null || renewal.IsToBeAskedAgain)
                {
                    renewal = new Renewal();
                    machine.Life!.Node!.Submit(renewal);
                }
                return renewal.Seconds is not null;
            }),
            world.Describe());
        return renewal!.Seconds!.Value;
    }

    public static void BeginRenewal(Machine machine) => machine.Life!.Node!.Submit(new Renewal());

    public Outcome Put(Machine machine) => Write(machine, PutSomething);

    public static void PutSomething(CommandWriter writer) =>
        writer.Put(new PutOperation { Key = "z"u8, Value = new byte[8] });

    public static Write Submit(Machine machine, Writing write)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(output);
        writer.Begin();
        write(writer);
        var request = new Write(output.WrittenMemory.ToArray());
        machine.Life!.Node!.Submit(request);
        return request;
    }

    private Outcome Write(Machine machine, Writing write)
    {
        var request = Submit(machine, write);
        Assert.True(world.Until(Scenario.ElectionTimeout * 4, () => request.Ended), world.Describe());
        return request.Outcome ?? throw new InvalidOperationException($"The write failed: {request.Failure}.");
    }

    private sealed class Renewal() : LeaseRequest([Id], renews: true)
    {
        public long? Seconds { get; private set; }

        public bool IsToBeAskedAgain { get; private set; }

        public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age)
        {
            var seconds = leases[0].SecondsLeft(age);
            IsToBeAskedAgain = leases[0].State == LeaseState.Pending
                || (leases[0].State == LeaseState.Alive && seconds == 0);
            Seconds = IsToBeAskedAgain ? null : seconds;
        }

        public override void Fail(Failure failure) => IsToBeAskedAgain = true;
    }
}

internal sealed class Write(byte[] command) : WriteRequest(command)
{
    public bool Ended { get; private set; }

    public Outcome? Outcome { get; private set; }

    public Failure Failure { get; private set; }

    public override void Applied(Outcome outcome, OrderedStore store)
    {
        Outcome = outcome;
        Ended = true;
    }

    public override void Fail(Failure failure)
    {
        Failure = failure;
        Ended = true;
    }
}
