package io.asyncer.r2dbc.mysql;

import io.r2dbc.spi.ConnectionMetadata;

/** Metadata in the package of r2dbc-mysql, which this module does not have. */
public final class OtherMetadata implements ConnectionMetadata {
    @Override
    public String getDatabaseProductName() {
        return "MySQL";
    }

    @Override
    public String getDatabaseVersion() {
        return "8";
    }
}
