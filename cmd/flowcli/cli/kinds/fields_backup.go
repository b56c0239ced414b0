package kinds

var backupFields = []Field{
	{Path: "network.backup_to", Long: "backup-to", Usage: "back up continuously to s3://BUCKET/PREFIX or s3://KEY@HOST/BUCKET/PREFIX; an empty value stops the backup"},
	{Path: "network.backup_secret", Long: "backup-secret", Usage: "name of the secret that contains the S3 credentials for --backup-to"},
	{Path: "network.backup_recipients", Long: "backup-recipient", Form: AsWords, Usage: "age public keys for which the backup is encrypted, comma-separated"},
	{Path: "network.backup_keep", Long: "backup-keep", Form: AsSeconds, Usage: "how far back the backup can be restored, such as 30d; 0 uses the default, 7 days"},
}
