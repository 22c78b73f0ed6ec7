namespace Synod.Blobs.Metadata;

/// <summary>What the ACL of a bucket or a version allows beside the roles. The numbers are on disk.</summary>
[Flags]
internal enum Grants
{
    /// <summary>Only the roles count.</summary>
    None = 0,

    /// <summary>Every client may list the bucket, or read the version.</summary>
    PublicRead = 1,

    /// <summary>Every client may put and delete objects in the bucket.</summary>
    PublicWrite = 2,

    /// <summary>Every user may list the bucket, or read the version.</summary>
    UserRead = 4,
}

/// <summary>The settings of a bucket for web applications.</summary>
internal sealed record BucketSettings
{
    /// <summary>The settings of a new bucket.</summary>
    public static BucketSettings None { get; } = new();

    /// <summary>The ACL.</summary>
    public Grants Grants { get; init; }

    /// <summary>The enabled lifecycle rules.</summary>
    public IReadOnlyList<LifecycleRule> Lifecycle { get; init; } = [];

    /// <summary>The documents of clients, by the name of the setting. The store does not read them.</summary>
    public IReadOnlyList<Field> Documents { get; init; } = [];

    /// <summary>Whether nothing is set.</summary>
    public bool IsEmpty => this is { Grants: Grants.None, Lifecycle: [], Documents: [] };

    /// <summary>Returns null if the document is not set.</summary>
    public string? DocumentOf(string name) => Documents.FirstOrDefault(document => document.Name == name).Value;

    /// <summary>Sets a document; null removes it.</summary>
    public BucketSettings With(string name, string? document) => this with
    {
        Documents =
        [
            .. Documents.Where(each => each.Name != name),
            .. document is null ? [] : new Field[] { new(name, document) },
        ],
    };
}

/// <summary>An access key of a user. Its secret is derived, and is not stored.</summary>
/// <param name="Id">A random number.</param>
/// <param name="PasswordStamp">Stands for the user's password when the key was created.</param>
/// <param name="Created">The time of the creation.</param>
/// <param name="Label">What the key is for.</param>
internal sealed record AccessKey(ulong Id, ulong PasswordStamp, DateTimeOffset Created, string Label)
{
    /// <summary>The id of the certificate whose revocation ends the key, or 0. An id needs data format 9.</summary>
    public ulong Certificate { get; init; }
}
