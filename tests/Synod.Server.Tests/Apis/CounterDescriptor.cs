using System.Diagnostics;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Node.Stores.Groups;
using Synod.Server.Serving;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Tests.Apis;

/// <summary>A further API with a store of its own. The server knows nothing else about it.</summary>
internal sealed class CounterDescriptor() : ApiDescriptor(Name, Name, 2181)
{
    public const string Name = "counter";

    public override string Clients => "counting clients";

    public override string DevFlag => "--counter";

    protected override string ListenHelp => "Addresses to listen on for counting clients.";

    protected override IEnumerable<ServeSetting> FurtherSettings =>
        [new("counter-down", ServeSetting.Switch, "Count downwards.")];

    public override string DevAdvice(IReadOnlyList<int> ports) => $"Count at {LocalUrl(ports[^1])}";

    public override ApiParts Read(IReadOnlyList<string> urls, ISettingReader settings)
    {
        var step = settings.ReadTruth("counter-down", false) ? -1 : 1;
        return new(urls)
        {
            Groups = [new GroupOptions { Number = 61, Name = Name, Create = static _ => new Counter() }],
            Connections = node => new CounterApi(node, urls, step),
        };
    }

    /// <summary>Each read of the connection counts once. The answer is a line with the total and the user.</summary>
    private sealed class CounterApi : IConnectionApi
    {
        private readonly HostedNode _node;
        private readonly ClientContext _clients;
        private readonly ByteBudget _requests;
        private readonly int _step;

        public CounterApi(HostedNode node, IReadOnlyList<string> urls, int step)
        {
            (_node, ListenUrls, _step, _clients) = (node, urls, step, node.ContextOf(Name));
            _requests = new ByteBudget(_clients.Claim("requests", 1000, 1000));
        }

        public string Scheme => Name;

        public IReadOnlyList<string> ListenUrls { get; }

        public async Task ServeAsync(ConnectionContext connection)
        {
            var (login, input) = (_clients.LoginOf(connection), connection.Transport.Input);
            while (await input.ReadAsync() is { Buffer: { Length: > 0 and var bytes } buffer })
            {
                var began = Stopwatch.GetTimestamp();
                input.AdvanceTo(buffer.End);
                _requests.Take(bytes);
                var (outcome, failure) = await login.CatchUpAsync() is { } behind
                    ? new(null!, behind)
                    : await _node.Groups[Name].ExecuteAsync(Counter.Add(_step));
                _requests.Return(bytes);
                _clients.Requests.Ended("", failure is null ? RequestResult.Ok : RequestResult.ServerError, began);
                var answer = failure?.ToString() ?? $"{((Counter.Sum)outcome).Total} {login.Caller.Name}";
                await connection.Transport.Output.WriteAsync(Encoding.ASCII.GetBytes(answer.Trim() + "\n"));
            }
        }

        public ValueTask DisposeAsync() => default;
    }
}
