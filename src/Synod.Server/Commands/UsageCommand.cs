using System.CommandLine;
using Synod.Hosting.Load;
using Synod.Hosting.Usage;
using Synod.Hosting.Usage.Space;
using Synod.Server.Usage;

namespace Synod.Server.Commands;

/// <summary><c>synod usage</c>.</summary>
internal static class UsageCommand
{
    public static Command Build()
    {
        var prefix = Part("--prefix", "text", "the etcd and Redis keys that begin with this text");
        var bucket = Part("--bucket", "name", "an S3 bucket, or BUCKET/PREFIX");
        var tree = Part("--zookeeper", "path", "this subtree of ZooKeeper");
        var rows = Part("--rows", "state", "the tables of a typed state");
        var requests = new Option<bool>("--requests") { Description = "Show only the requests." };
        var top = Number("--top", "The number of parts for each store.", UsagePages.TopDefault, 1, UsagePages.TopMax);
        var seconds = Number(
            "--seconds", "Count the requests of so many seconds.", UsagePages.SecondsDefault, UsagePages.SecondsMin,
            RequestHistory.SecondsMax);
        var json = ClientCommands.Json();
        var command = new Command(
            "usage",
            "Show who takes the room and who makes the load: the largest prefixes, buckets, subtrees and tables,\n" +
            "and the recent requests of all members by user and protocol. Name a part to see the level below it.\n" +
            "A user without the role root sees only its own data and requests.\n\n" +
            "  synod usage\n  synod usage --prefix shop/\n  synod usage --requests --seconds 300 --json")
        {
            prefix, bucket, tree, rows, requests, top, seconds, json,
        };
        command.Validators.Add(result =>
        {
            Option[] choices = [prefix, bucket, tree, rows, requests];
            if (choices.Count(option => result.GetResult(option) is { Implicit: false }) > 1)
            {
                result.AddError("name only one of --prefix, --bucket, --zookeeper, --rows and --requests");
            }
            else if (result.GetResult(tree) is { Tokens: [{ Value: [not '/', ..] }] })
            {
                result.AddError("--zookeeper takes a path such as /shop");
            }
        });
        ClientCommands.Bind(command, (parsed, actions, cancellation) => actions.UsageAsync(async call =>
        {
            var part = parsed.GetValue(prefix) is { } keys ? new UsagePart(Store: null, keys)
                : parsed.GetValue(bucket) is { } objects ? new(SpaceStores.Buckets, WithFirstSlash(objects))
                : parsed.GetValue(tree) is { } path ? new(SpaceStores.ZooKeeper, $"{path.TrimEnd('/')}/")
                : parsed.GetValue(rows) is { } state ? new(SpaceStores.Rows, WithFirstSlash(state))
                : null;
            // The load comes first, because the walk for the space can take long.
            var load = part is null
                ? await call.LoadAsync(parsed.GetValue(seconds), cancellation).ConfigureAwait(false)
                : null;
            var space = parsed.GetValue(requests)
                ? null
                : await call.SpaceAsync(part, parsed.GetValue(top), cancellation).ConfigureAwait(false);
            var streams = parsed.InvocationConfiguration;
            foreach (var line in parsed.GetValue(json) ? [UsageText.Json(space, load)] : UsageText.Lines(space, load))
            {
                streams.Output.WriteLine(line);
            }
            foreach (var gap in (space?.Missing ?? []).Concat(load?.Missing ?? []))
            {
                streams.Error.WriteLine($"synod: the answer is partial. {gap}");
            }
        }, cancellation));
        return command;
    }

    /// <summary>Otherwise the bucket <c>shop</c> would include <c>shop2</c>.</summary>
    private static string WithFirstSlash(string name) =>
        name.Contains('/', StringComparison.Ordinal) ? name : $"{name}/";

    private static Option<string> Part(string name, string value, string what) =>
        new(name) { HelpName = value, Description = $"Show the parts of {what}." };

    private static Option<int> Number(string name, string description, int usual, int least, int most)
    {
        var option = new Option<int>(name)
        {
            HelpName = "n",
            Description = description,
            DefaultValueFactory = _ => usual,
        };
        ClientCommands.Bound(option, value => value >= least && value <= most, $"must be from {least} to {most}");
        return option;
    }
}
