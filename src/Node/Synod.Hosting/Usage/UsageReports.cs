using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Hosting.Load;

namespace Synod.Hosting.Usage;

/// <summary>The answer of <c>/usage/space</c>. Its names are those of <see cref="NameText"/>.</summary>
/// <param name="Member">The member whose copies were counted.</param>
/// <param name="IsOwnPart">Whether the caller is not root, so that only its own data is counted.</param>
/// <param name="Stores">Largest first.</param>
/// <param name="Missing">A sentence for each thing that the answer lacks.</param>
internal sealed record SpaceReport(
    string Member, bool IsOwnPart, IReadOnlyList<StoreSpace> Stores, IReadOnlyList<string> Missing);

/// <summary>The data of one store below a prefix. The parts and the rest add up to its figures.</summary>
internal sealed record StoreSpace(
    string Store, string Prefix, long Bytes, long HistoryBytes, long Count, IReadOnlyList<SpacePart> Parts,
    OtherParts Rest);

/// <summary>One entry, or all entries with a prefix. In that case it opens: its name is a further prefix.</summary>
internal sealed record SpacePart(string Name, long Bytes, long HistoryBytes, long Count, bool Opens);

/// <summary>The sum of the parts that are too small to be listed.</summary>
internal sealed record OtherParts(long Parts, long Bytes, long HistoryBytes, long Count);

/// <summary>The answer to a refused request.</summary>
internal sealed record UsageProblem(string Message);

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SpaceReport))]
[JsonSerializable(typeof(LoadReport))]
[JsonSerializable(typeof(UsageProblem))]
internal sealed partial class UsageJson : JsonSerializerContext;
