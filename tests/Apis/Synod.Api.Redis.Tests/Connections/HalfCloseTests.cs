using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Sessions;
using Synod.Api.Redis.Tests.Registers;
using Synod.Hosting.Channels;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;

namespace Synod.Api.Redis.Tests.Connections;

public sealed class HalfCloseTests
{
    [Fact]
    [Checklist("25")]
    public async Task Commands_before_a_cancelled_login_are_answered_and_later_ones_do_not_run()
    {
        using var answers = new MemoryStream();
        await using var context = new DefaultConnectionContext();
        var commands = new ReadOnlySequence<byte>("INCR n\r\nAUTH secret\r\nINCR n\r\n"u8.ToArray());
        var input = new Pipe();
        await input.Writer.CompleteAsync(new OperationCanceledException());
        await using var cancelled = new DefaultConnectionContext { Transport = new Pipes(input.Reader, input.Writer) };
        var clients = new ClientContext("redis");
        var budget = new ByteBudget(1 << 30);
        context.Transport = new Pipes(PipeReader.Create(commands), PipeWriter.Create(answers));
        var connection = new RedisConnection(
            new ClientChannel(context, budget, new("Redis", NullLogger.Instance), TimeProvider.System),
            new ClientSession(1, null, null, 0)
            {
                Login = new SessionLogin(clients.LoginOf(context), cancelled),
                Subscriber = new Subscriber(budget, static _ => { }),
            },
            new CommandBatch(new MemoryRegisters(new RedisChanges(), TimeProvider.System), budget),
            new PublishBatch(new Publisher(new MemberMessages(new LocalRelay(), budget))),
            budget, clients.Requests, new(TimeProvider.System, null), new LocalRelay());
        await connection.RunAsync();
        Assert.Equal(":1\r\n"u8.ToArray(), answers.ToArray());
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
