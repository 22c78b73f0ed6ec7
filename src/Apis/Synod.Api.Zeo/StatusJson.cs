using System.Text.Json.Serialization;

namespace Synod.Api.Zeo;

/// <summary>The answer to <c>ruok</c>: the figures of each database, and the types of these figures.</summary>
[JsonSerializable(typeof(Dictionary<string, Dictionary<string, object?>>), TypeInfoPropertyName = "Status")]
[JsonSerializable(typeof(long))]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(string))]
internal sealed partial class StatusJson : JsonSerializerContext;
