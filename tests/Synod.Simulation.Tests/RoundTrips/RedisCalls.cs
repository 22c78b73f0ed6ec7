using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis;
using Synod.Engine.Lifecycle;
using Synod.Registers;
using Synod.Registers.Requests;
using Synod.Simulation.WholeNodes;

namespace Synod.Simulation.Tests.RoundTrips;

#pragma warning disable CA2007 // The calls run in simulated time.

/// <summary>The Redis API on a simulated node.</summary>
internal sealed class RedisCalls(NodeMachine member) : IRegisterNode
{
    private readonly RegisterNode _node = member.Process!.Find(StoreName.Registers)!.Registers!;
    private readonly Lockstep _steps = new();

    public string? Fault => _node.Fault;

    /// <summary>Sends commands as one pipeline on a new connection, and returns all answers.</summary>
    public Task<string> SendAsync(params IEnumerable<string> commands)
    {
        return _steps.RunAsync(async () =>
        {
            using var answers = new MemoryStream();
            var bytes = Encoding.ASCII.GetBytes(string.Concat(commands.Select(static command => command + "\r\n")));
            var pipes = new Pipes(PipeReader.Create(new(bytes)), PipeWriter.Create(answers));
            await using var api = new RedisApi(this, new RedisApiOptions(), NullLoggerFactory.Instance);
            await using var connection = new DefaultConnectionContext { Transport = pipes };
            await api.ServeAsync(connection);
            return Encoding.ASCII.GetString(answers.ToArray());
        });
    }

    public void Submit(RegisterRequest request) => _steps.Post(async () =>
    {
        _node.Submit(request);
        while (_node.RequestsInProgress > 0)
        {
            await member.World.Routines.DelayAsync(1);
        }
    });

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
