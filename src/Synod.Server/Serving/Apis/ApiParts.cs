using Synod.Blobs;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.Node.Checkup;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Registers;

namespace Synod.Server.Serving.Apis;

/// <summary>
/// What an API adds to a node. With addresses, the node creates the stores. Without any, it runs them as soon as its
/// data directory or another member has them.
/// </summary>
/// <param name="Urls">Where the API listens.</param>
internal sealed record ApiParts(IReadOnlyList<string> Urls)
{
    /// <summary>Creates an API with a protocol of its own.</summary>
    public Func<HostedNode, IConnectionApi>? Connections { get; init; }

    /// <summary>Creates an API that uses HTTP.</summary>
    public Func<HostedNode, IDedicatedHttpApi>? Http { get; init; }

    /// <summary>Its state machines. Databases count from 1, so other APIs take numbers from 60 downwards.</summary>
    public IReadOnlyList<GroupOptions> Groups { get; init; } = [];

    /// <summary>Finds a group that only another member names. By default, it is one of <see cref="Groups"/>.</summary>
    public Func<uint, string, GroupOptions?> GroupOf
    {
        get => field ?? ((number, name) => Groups.FirstOrDefault(each => each.Number == number && each.Name == name));
        init;
    }

    public RegisterHostOptions? Registers { get; init; }

    public BlobOptions? Blobs { get; init; }

    /// <summary>Its settings that must be equal on all members that serve it.</summary>
    public IReadOnlyList<SharedSetting> Shared { get; init; } = [];

    public NodeHostOptions AddTo(NodeHostOptions node)
    {
        var before = node.Standby;
        node = node with
        {
            Standby = new()
            {
                Registers = Registers ?? before.Registers,
                Blobs = Blobs ?? before.Blobs,
                GroupOf = (number, name) => before.GroupOf(number, name) ?? GroupOf(number, name),
            },
        };
        return Urls.Count == 0 ? node : node with
        {
            OtherApiUrls = [.. node.OtherApiUrls, .. Urls],
            SharedApiSettings = [.. node.SharedApiSettings, .. Shared],
            Groups = [.. node.Groups, .. Groups],
            Registers = Registers ?? node.Registers,
            Blobs = Blobs ?? node.Blobs,
            ConnectionApis = Connections is null ? node.ConnectionApis : [.. node.ConnectionApis, Connections],
            DedicatedHttpApis = Http is null ? node.DedicatedHttpApis : [.. node.DedicatedHttpApis, Http],
        };
    }
}
