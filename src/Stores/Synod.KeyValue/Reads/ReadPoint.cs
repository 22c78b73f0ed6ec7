namespace Synod.KeyValue.Reads;

/// <summary>The revisions of the store when a read began. They decide what it sees, and what it may ask for.</summary>
internal readonly record struct ReadPoint(long Revision, long CompactedRevision);
