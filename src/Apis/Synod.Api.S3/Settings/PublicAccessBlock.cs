using System.Xml.Linq;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Settings;

/// <summary>Keeps a bucket private, whatever its ACLs and its policy say.</summary>
internal readonly record struct PublicAccessBlock(
    bool RefusesAcls, bool IgnoresAcls, bool RefusesPolicy, bool IgnoresPolicy)
{
    public const string Setting = "publicAccessBlock";

    private const string Root = "PublicAccessBlockConfiguration";

    private static readonly string[] Names =
        ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"];

    public static PublicAccessBlock Of(Bucket bucket) =>
        bucket.Settings.DocumentOf(Setting) is { } text ? Read(Xml.Parse(text)) : default;

    public static PublicAccessBlock Read(XElement root)
    {
        var truths = Array.ConvertAll(Names, root.Named(Root).Only(Names).Truth);
        return new(truths[0], truths[1], truths[2], truths[3]);
    }

    /// <summary>This form is short, so it may be stored while the memory is full.</summary>
    public XElement ToXml() => new(Root, Names.Zip(
        [RefusesAcls, IgnoresAcls, RefusesPolicy, IgnoresPolicy], static (name, isOn) => new XElement(name, isOn)));
}
