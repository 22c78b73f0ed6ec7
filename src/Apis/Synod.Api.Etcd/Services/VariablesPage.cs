using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Services;

/// <summary>
/// <c>/debug/vars</c>: the identity, progress and memory of this member as JSON, with etcd's names for tools that
/// monitor etcd. <c>/metrics</c> contains all of it and more.
/// </summary>
internal sealed class VariablesPage(INode node, ApiIdentity identity) : PlainPage
{
    /// <inheritdoc/>
    public override Task ServeAsync(HttpContext http)
    {
        var status = node.Status;
        var memory = GC.GetGCMemoryInfo();
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteString("server.id", Hex(identity.PublicIdOf(status.Self)));
            json.WriteStartObject("raft.status");
            json.WriteString("id", Hex(identity.PublicIdOf(status.Self)));
            json.WriteNumber("term", status.Ballot.Round);
            json.WriteString("vote", Hex(identity.PublicIdOf(status.Ballot.Node)));
            json.WriteNumber("commit", status.ChosenUpTo.Number);
            json.WriteString("lead", Hex(identity.PublicIdOf(status.Leader)));
            json.WriteString("raftState", status.Leader == status.Self ? "StateLeader" : "StateFollower");
            json.WriteNumber("applied", status.AppliedUpTo.Number);
            json.WriteEndObject();
            json.WriteStartObject("memstats");
            json.WriteNumber("HeapAlloc", HeapBallast.Without(GC.GetTotalMemory(forceFullCollection: false)));
            json.WriteNumber("HeapSys", HeapBallast.Without(memory.TotalCommittedBytes));
            json.WriteNumber("NumGC", GC.CollectionCount(0));
            json.WriteEndObject();
            json.WriteEndObject();
        }
        return Write(http, StatusCodes.Status200OK, Json, Encoding.UTF8.GetString(text.WrittenSpan));
    }

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
