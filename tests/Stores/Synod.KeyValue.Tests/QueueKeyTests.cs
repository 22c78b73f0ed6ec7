using System.Text;
using Synod.Coordination;

namespace Synod.KeyValue.Tests;

public sealed class QueueKeyTests
{
    [Fact]
    public void Every_stored_form_has_its_meaning() => Assert.All(
        QueueKeyVectors.All, key => Assert.Equal(key.Role, RoleOf(key.Ending, key.Lease, key.Value)));

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    [InlineData(long.MaxValue)]
    [InlineData(long.MinValue)]
    public void Every_written_form_is_recognized(long lease)
    {
        Assert.Equal(KeyRole.Exclusive, RoleOf(QueueKeys.EndingOf(lease), lease, ""));
        Assert.Equal(lease, QueueKeys.LeaseOf(Encoding.UTF8.GetBytes(QueueKeys.EndingOf(lease))));
        Assert.Equal(KeyRole.Exclusive, RoleOf(QueueKeys.EndingOf(lease, 7, isShared: false), lease, ""));
        Assert.Equal(KeyRole.Shared, RoleOf(QueueKeys.EndingOf(lease, 7, isShared: true), lease, ""));
    }

    [Fact]
    public void The_written_forms_are_those_that_released_clients_recognize() => Assert.Equal(
        ["1f", "-1f", "1f-10", "1f-10r"],
        [
            QueueKeys.EndingOf(31), QueueKeys.EndingOf(-31),
            QueueKeys.EndingOf(31, 10, false), QueueKeys.EndingOf(31, 10, true),
        ]);

    private static KeyRole RoleOf(string ending, long lease, string value) =>
        !QueueKeys.IsCandidate(Encoding.UTF8.GetBytes(ending), lease) ? KeyRole.Data
        : QueueKeys.IsShared(Encoding.UTF8.GetBytes(ending), lease, Encoding.UTF8.GetBytes(value)) ? KeyRole.Shared
        : KeyRole.Exclusive;
}
