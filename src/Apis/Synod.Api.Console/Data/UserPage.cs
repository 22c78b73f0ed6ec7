using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;

namespace Synod.Api.Console.Data;

/// <summary>A range of keys, as in etcd's JSON API. A single zero byte stands for no start or no end.</summary>
internal sealed record KeyRange(byte[] Key, [property: JsonPropertyName("range_end")] byte[] RangeEnd);

/// <summary>The user of a request, and the keys that it may use. The name is null without a login.</summary>
internal sealed record UserPage(
    string? Name, bool IsRoot, IReadOnlyList<KeyRange> Readable, IReadOnlyList<KeyRange> Writable)
{
    private static readonly KeyRange[] AllKeys = [new([0], [0])];

    public static UserPage Of(HttpContext http, Caller caller, AccessState access)
    {
        // An application has its own users, and asks its node as root.
        var name = http.User.Identity?.Name ?? (access.IsEnabled ? caller.Name : null);
        var rights = access.RightsOf(caller);
        return rights.IsRoot
            ? new UserPage(name, IsRoot: true, AllKeys, AllKeys)
            : new UserPage(name, IsRoot: false, RangesOf(rights.ReadableKeys), RangesOf(rights.WritableKeys));
    }

    private static KeyRange[] RangesOf(KeySet keys) =>
        [.. keys.Parts.Select(static part => new KeyRange(part.First is [] ? [0] : part.First, part.End ?? [0]))];
}
