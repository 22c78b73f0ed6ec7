using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo;
using Synod.Api.Zeo.Databases;
using Synod.Engine;
using Synod.Objects.Client.Remote;

namespace Synod.Objects.Embedding;

/// <summary>A node in this process. Its object stores reach it through memory.</summary>
/// <param name="find">Returns the node, which can be another one after a restart.</param>
/// <param name="name">The name of the database.</param>
internal sealed class InProcessServer(Func<SynodNode> find, string name) : IServer
{
    /// <inheritdoc/>
    public Task<Link> ConnectAsync(CancellationToken cancellationToken)
    {
        var node = find();
        if (node.Host is not { } host)
        {
            throw new IOException($"the node {node.Name} is not running");
        }
        var database = (ZeoDatabase)node.Options.Additions[name];
        var groups = new Dictionary<string, StateMachineNode> { [database.GroupName] = host.Group(database.GroupName) };
        var api = new ZeoApi(groups, [database], NullLoggerFactory.Instance)
        {
            RefusesLongWrites = node.Options.RefuseLongWrites,
        };
        var (toNode, toClient) = (new Pipe(), new Pipe());
        _ = ServeAsync(api, toNode.Reader, toClient.Writer);
        return Task.FromResult(new Link(toClient.Reader, toNode.Writer, Owner: null));
    }

    /// <inheritdoc/>
    public override string ToString() => find().Name;

    private static async Task ServeAsync(ZeoApi api, PipeReader input, PipeWriter output)
    {
        // Not disposed, because the node can still abort it at this moment, and that would end the process.
        var connection = new DefaultConnectionContext { Transport = new Transport(input, output) };
        try
        {
            using (connection.ConnectionClosed.Register(input.CancelPendingRead))
            {
                await api.ServeAsync(connection).ConfigureAwait(false);
            }
        }
        finally
        {
            await input.CompleteAsync().ConfigureAwait(false);
            await output.CompleteAsync().ConfigureAwait(false);
        }
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
