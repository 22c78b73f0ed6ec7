using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Tests.Registers;
using Synod.Api.Redis.Transactions;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Transactions;

/// <summary>The test decides when the registers run each transaction that they have got.</summary>
public sealed class SharedExecTests : IRegisterNode
{
    private readonly MemoryRegisters _registers = new(new RedisChanges(), TimeProvider.System);
    private readonly Queue<PartsCall> _submitted = new();
    private readonly ExecQueues _queues;

    public SharedExecTests() => _queues = new(this, TimeProvider.System, new RedisApiOptions().QueueDelayMax);

    string? IRegisterNode.Fault => null;

    void IRegisterNode.Submit(RegisterRequest request) => _submitted.Enqueue((PartsCall)request);

    [Fact]
    public void Waiting_calls_share_a_transaction_in_their_order()
    {
        PartsCall[] calls = [Exec("INCR a", "INCR b"), Exec("INCR b", "INCR c"), Exec("INCR c", "INCRBY d 5")];

        Assert.Equal(2, RunAll());
        Assert.Equal(["*2 :1 :1", "*2 :2 :1", "*2 :2 :5"], calls.Select(AnswerOf));
    }

    /// <summary>The thread of a connection discards its commands as soon as its call has ended.</summary>
    [Fact]
    public void A_connection_that_continues_at_once_does_not_shift_the_answers_of_the_others()
    {
        Exec("INCR a", "INCR b");
        List<Command> queued = [];
        Exec(queued, "INCR a", "INCR b").WhenEnded = queued.Clear;
        var last = Exec("INCR a", "INCRBY c 7");

        RunAll();

        Assert.Equal("*2 :3 :7", AnswerOf(last));
    }

    /// <summary>A call that ran beside the queue would compete with it for the keys.</summary>
    [Fact]
    public void Any_number_of_calls_waits_in_one_queue()
    {
        PartsCall[] calls = [.. Enumerable.Range(0, 600).Select(_ => Exec("INCR a", "INCR b"))];
        Assert.Single(_submitted);
        Assert.Equal(4, RunAll());
        Assert.Equal(Enumerable.Range(1, 600).Select(static i => $"*2 :{i} :{i}"), calls.Select(AnswerOf));
    }

    [Fact]
    public void Calls_on_other_keys_do_not_wait()
    {
        Exec("INCR a", "INCR b");
        Exec("INCR c", "INCR d");

        Assert.Equal(2, _submitted.Count);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(40, false)]
    public void A_busy_queue_keeps_a_few_keys_of_its_earlier_calls(int earlierCalls, bool waits)
    {
        Exec("INCR a", "INCR b");
        for (var i = 0; i < earlierCalls; i++)
        {
            Exec("INCR a", $"INCR c{i}", $"INCR d{i}");
        }

        _registers.Submit(_submitted.Dequeue());
        Exec("INCR b", "INCR e");

        Assert.Equal(waits ? 1 : 2, _submitted.Count);
    }

    [Fact]
    public void An_idle_queue_keeps_no_keys()
    {
        Exec("INCR a", "INCR b");
        Exec("INCR a", "INCR c");
        RunAll();

        Exec("INCR b", "INCR d");
        Exec("INCR c", "INCR e");

        Assert.Equal(2, _submitted.Count);
    }

    [Fact]
    public void The_next_transaction_begins_when_the_writes_are_applied()
    {
        var first = Exec("INCR a", "INCR b");
        first.IsApplying = true;
        Exec("INCR a", "INCR b");
        RunAll();
        Exec("INCR a", "INCR b");
        Assert.Empty(_submitted);

        first.Applied();

        Assert.Equal(1, RunAll());
    }

    [Fact]
    public void A_call_without_rivals_begins_while_the_last_one_applies_its_writes()
    {
        var first = Exec("INCR a", "INCR b");
        first.IsApplying = true;
        RunAll();

        Exec("INCR a", "INCR b");
        Assert.Single(_submitted);

        // The end of the first call must not take the keys from the queue of the second.
        first.Applied();
        Exec("INCR a", "INCR b");
        Assert.Single(_submitted);
        Assert.Equal(2, RunAll());
    }

    [Fact]
    public void A_queue_ends_with_the_answer_of_its_last_call()
    {
        Exec("INCR a", "INCR b");
        Exec("INCR a", "INCR b").IsApplying = true;
        RunAll();

        Exec("INCR a", "INCR b");

        Assert.Single(_submitted);
    }

    [Fact]
    public void Each_call_that_takes_a_lock_gets_its_own_token()
    {
        Exec("INCR a", "INCR b");
        PartsCall[] calls = [.. Enumerable.Range(0, 2).Select(_ => Exec("LOCK c me 1000", "DEL c", "GET b"))];

        RunAll();

        Assert.NotEqual(AnswerOf(calls[0]), AnswerOf(calls[1]));
    }

    [Fact]
    public void A_refused_call_does_not_abort_the_others()
    {
        Exec("INCR a", "INCR b");
        var refused = Exec("INCR a", "SETRANGE c 500000000 x");
        var other = Exec("INCR a", "INCR b");

        RunAll();

        Assert.StartsWith("-EXECABORT", AnswerOf(refused), StringComparison.Ordinal);
        Assert.Equal("*2 :2 :2", AnswerOf(other));
    }

    [Theory]
    [InlineData(RegisterFailure.Unknown, 0)]
    [InlineData(RegisterFailure.TooLarge, 2)]
    internal void The_calls_of_a_failed_transaction_run_again_only_if_it_is_not_done(RegisterFailure failure, int again)
    {
        PartsCall[] calls = [.. Enumerable.Range(0, 3).Select(_ => Exec("INCR a", "INCR b"))];
        _registers.Submit(_submitted.Dequeue());

        _submitted.Dequeue().Fail(failure);

        Assert.Equal(again, RunAll());
        Assert.All(calls, static call => Assert.True(call.Ended.IsCompleted));
    }

    private static string AnswerOf(PartsCall call)
    {
        Assert.True(call.Ended.IsCompleted);
        return Encoding.UTF8.GetString(call.Ended.Result.Span).ReplaceLineEndings(" ").TrimEnd();
    }

    private PartsCall Exec(params string[] lines) => Exec([], lines);

    private PartsCall Exec(List<Command> queued, params string[] lines)
    {
        var commands = Array.ConvertAll(lines, static line => Command.Of(
            2, 0, [.. line.Split(' ').Select(static word => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(word))]));
        queued.AddRange(commands);
        var list = new RegisterList();
        var registerOf = Array.ConvertAll(commands, command => list.Add(command.Memory(1)));
        var call = new PartsCall(new ExecParts(list, queued, registerOf, Protocol: 2, Now: 0), heavy: []);
        _queues.Submit(call);
        return call;
    }

    /// <returns>The number of transactions.</returns>
    private int RunAll()
    {
        var count = 0;
        while (_submitted.TryDequeue(out var call))
        {
            _registers.Submit(call);
            count++;
        }
        return count;
    }
}
