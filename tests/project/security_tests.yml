---
# The tests of each row in the tables of SECURITY.md, by its first cell and in its order. Paths are below daemon/tests, or begin with molecule.
a local user without a role:
  can:
    - security/test_powers_of_roles.py::test_local_user_without_a_role_sees_the_status_and_no_value
    - api/test_callers.py::test_any_known_user_may_read_health_status_and_metrics
  cannot:
    - security/test_powers_of_roles.py::test_local_user_without_a_role_sees_the_status_and_no_value
    - api/test_callers.py::test_user_without_a_role_is_refused_on_protected_paths
a user who was removed from a group:
  can:
    - api/test_slow_nss.py::test_known_user_keeps_only_the_groups_of_the_directory_that_is_down
    - mappings/test_mapping_routes.py::test_ticket_for_a_group_application_uses_the_requesters_mapping
  cannot:
    - processes/test_group_removal.py::test_removed_user_is_refused_in_every_process
    - processes/test_group_removal.py::test_group_counts_if_the_unit_names_it_and_the_process_has_it
a user of an application:
  can:
    - security/test_powers_of_roles.py::test_user_reads_masked_values_and_ciphertexts_of_other_users
    - mappings/test_mapping_routes.py::test_group_application_uses_the_first_matching_mapping
    - mappings/test_mapping_routes.py::test_host_group_application_also_maps_hosts
    - mappings/test_mapping_routes.py::test_users_can_manage_only_their_own_mapping
  cannot:
    - security/test_powers_of_roles.py::test_user_cannot_decrypt_a_value_of_another_place
    - mappings/test_mapping_routes.py::test_callers_get_only_their_own_credentials
an administrator of an application:
  can:
    - security/test_powers_of_roles.py::test_administrator_reads_configurations_and_gives_them_away
    - security/test_powers_of_roles.py::test_administrator_can_guess_a_password_and_each_guess_is_audited
    - security/test_powers_of_roles.py::test_administrator_who_joins_the_users_gets_the_credentials_of_their_host_or_group
    - mappings/test_mapping_routes.py::test_ticket_is_redeemed_for_the_credentials_of_its_requester
  cannot:
    - security/test_powers_of_roles.py::test_administrator_cannot_take_the_credentials_of_another_principal
    - security/test_powers_of_roles.py::test_administrator_has_no_rights_in_another_application
    - security/test_powers_of_roles.py::test_administrator_can_guess_a_password_and_each_guess_is_audited
    - security/test_powers_of_roles.py::test_administrator_who_joins_the_users_gets_the_credentials_of_their_host_or_group
an SSO affiliate administrator:
  can:
    - security/test_powers_of_roles.py::test_affiliate_administrator_reads_changes_and_deletes_every_application
    - security/test_powers_of_roles.py::test_new_application_with_the_name_of_a_deleted_one_decrypts_its_ciphertexts
  cannot:
    - security/test_powers_of_roles.py::test_administrator_cannot_take_the_credentials_of_another_principal
    - api/test_rights.py::test_operation_is_allowed_only_for_the_roles_in_the_table_of_rights
an SSO administrator:
  can:
    - security/test_powers_of_roles.py::test_sso_administrator_decrypts_everything_with_a_backup_and_an_export
  cannot:
    - security/test_powers_of_roles.py::test_sso_administrator_decrypts_everything_with_a_backup_and_an_export
an SSO auditor:
  can:
    - security/test_powers_of_roles.py::test_auditor_sees_names_and_accounts_but_no_value
  cannot:
    - security/test_powers_of_roles.py::test_auditor_sees_names_and_accounts_but_no_value
    - api/test_rights.py::test_operation_is_allowed_only_for_the_roles_in_the_table_of_rights
a ticket of another user:
  can:
    - security/test_powers_of_roles.py::test_ticket_works_only_for_an_administrator_of_its_application
    - mappings/test_mapping_routes.py::test_ticket_needs_a_sender_if_the_application_validates_tickets
    - mappings/test_credentials.py::test_ticket_works_once_on_any_server_until_it_expires
  cannot:
    - security/test_powers_of_roles.py::test_ticket_works_only_for_an_administrator_of_its_application
a systemd unit:
  can:
    - processes/test_units.py::test_unit_receives_exactly_the_granted_value
  cannot:
    - processes/test_units.py::test_unit_without_a_grant_receives_no_credential
    - unit_credentials/test_credentials_socket.py::test_process_outside_the_unit_is_refused_although_it_uses_the_units_address
    - processes/test_units.py::test_only_root_can_request_unit_credentials
a web site that somebody opens on a host with the status page:
  can:
    - status/page/test_page_access.py::test_port_on_localhost_serves_only_the_page
  cannot:
    - status/page/test_page_access.py::test_page_on_localhost_refuses_other_host_names
    - status/page/test_page_content.py::test_security_policy_blocks_foreign_code_and_requests
root on an SSO server:
  can:
    - security/test_stolen_files.py::test_tls_key_on_the_disk_of_a_plain_server_gets_the_keyring
    - security/test_stolen_files.py::test_disk_has_the_sealed_copy_and_the_key_that_opens_it
root on a client, or its stolen disk:
  can:
    - processes/test_deliveries.py::test_commands_go_on_to_the_next_server_and_name_all_that_fail
    - molecule/clients/tests/test_certificate.py::test_removed_client_gets_nothing_and_keeps_its_files
  cannot:
    - molecule/clients/tests/test_certificate.py::test_certificate_gets_neither_another_application_nor_the_keyring
    - molecule/clients/tests/test_certificate.py::test_client_that_is_removed_while_it_is_off_gets_nothing_after_its_boot
a stolen disk of an SSO server:
  can:
    - security/test_stolen_files.py::test_disk_has_the_sealed_copy_and_the_key_that_opens_it
    - security/test_stolen_files.py::test_tls_key_on_the_disk_of_a_plain_server_gets_the_keyring
    - local_copy/test_offline_start.py::test_disk_of_a_standby_gives_its_values
  cannot:
    - processes/test_sealing.py::test_sealed_copy_does_not_open_without_the_token
    - seal/test_sealed_file.py::test_key_of_another_host_does_not_open_the_copy
    - processes/test_memory_protection.py::test_ssod_is_protected_on_a_host_with_swap
    - processes/test_memory_protection.py::test_status_warns_while_keys_can_reach_swap
a removed server:
  can:
    - core/crypto/test_keyring.py::test_retired_secrets_decrypt_and_only_the_current_one_encrypts
    - local_copy/test_offline_start.py::test_standby_that_reaches_nobody_lends_a_removed_server_only_the_secrets_from_before
  cannot:
    - local_copy/test_offline_start.py::test_standby_that_missed_a_removal_lends_nothing_if_another_server_knows_it
    - processes/test_removed_server.py::test_a_removed_server_is_refused_everywhere_within_a_second
    - processes/test_removed_server.py::test_server_that_was_removed_while_off_is_refused_when_it_starts
write access to a server's local copy:
  can:
    - local_copy/test_offline_start.py::test_older_file_gives_older_values_until_it_ends_but_no_withdrawn_right
  cannot:
    - local_copy/test_offline_start.py::test_damaged_copy_grants_nothing_and_is_made_anew
    - local_copy/test_offline_start.py::test_copy_ends_after_its_age_even_if_the_clock_is_set_back
the backup of the master secret:
  can:
    - security/test_stolen_files.py::test_backup_shows_key_ids_and_the_reminder_and_opens_only_with_its_key
  cannot:
    - security/test_stolen_files.py::test_backup_shows_key_ids_and_the_reminder_and_opens_only_with_its_key
    - processes/test_backup.py::test_wrong_passphrase_is_not_reported_as_a_damaged_backup
a snapshot, or write access to its place:
  can:
    - snapshots/test_snapshot_file.py::test_bad_file_is_refused_with_its_cause_and_the_good_one_before_it
    - snapshots/test_snapshot_file.py::test_wrong_key_names_the_environment
  cannot:
    - processes/test_snapshots.py::test_passphrase_alone_opens_a_snapshot_and_age_opens_it_as_documented
an export, or a dump of the database:
  can:
    - security/test_powers_of_roles.py::test_export_shows_names_and_lets_an_administrator_read_a_replaced_value
    - security/test_database_limits.py::test_database_shows_names_and_accounts_but_no_value_and_no_secret
  cannot:
    - security/test_powers_of_roles.py::test_export_shows_names_and_lets_an_administrator_read_a_replaced_value
    - security/test_powers_of_roles.py::test_user_cannot_decrypt_a_value_of_another_place
the private key of the environment's CA:
  can:
    - security/test_stolen_files.py::test_key_of_the_ca_makes_an_administrator_and_a_server
a certificate that the environment's CA has issued, with its private key:
  can:
    - api/test_callers.py::test_caller_is_identified_by_the_first_dns_name_of_its_certificate
    - api/test_callers.py::test_enrolled_server_gets_the_keyring_but_no_role
  cannot:
    - processes/test_foreign_certificates.py::test_a_foreign_certificate_is_refused_as_a_peer
    - processes/test_foreign_certificates.py::test_a_server_without_a_keyring_takes_none_from_a_foreign_certificate
    - api/test_callers.py::test_program_with_the_name_of_a_server_gets_no_keyring
a certificate that the environment's CA has issued, with its private key, and a connection to the event listener:
  can:
    - molecule/monitoring/tests/test_rulebook.py::test_false_alert_changes_nothing
  cannot:
    - molecule/monitoring/tests/test_rulebook.py::test_mode_ask_promotes_once_and_only_after_the_approval
    - molecule/monitoring/tests/test_rulebook.py::test_false_alert_changes_nothing
notifications that somebody receives, or reads in the traffic to an http:// webhook:
  can:
    - processes/test_events.py::test_lost_master_causes_one_alert_and_one_resolution
    - core/alerts/test_conditions.py::test_master_reports_a_rollback_with_what_is_lost
    - processes/test_rolled_back.py::test_master_and_database_go_back_to_before_a_rotation_and_a_removal
  cannot:
    - processes/test_events.py::test_lost_master_causes_one_alert_and_one_resolution
read:
  can:
    - security/test_database_limits.py::test_database_shows_names_and_accounts_but_no_value_and_no_secret
  cannot:
    - security/test_database_limits.py::test_database_shows_names_and_accounts_but_no_value_and_no_secret
add or change a row:
  can:
    - security/test_database_limits.py::test_false_revocation_locks_a_program_out_and_is_reported
    - security/test_database_limits.py::test_false_record_of_a_backup_allows_a_secret_without_one
    - security/test_edited_environment.py::test_sso_stays_disabled
  cannot:
    - security/test_table_classification.py::test_every_table_and_column_of_the_database_is_classified
    - security/test_edited_rows.py::test_edit_gives_nothing
    - security/test_edited_rows.py::test_edit_is_reported_by_each_server
    - security/test_edited_environment.py::test_new_server_row_and_new_role_row_give_no_keyring
    - security/test_edited_environment.py::test_row_that_names_an_unknown_secret_gives_nothing
    - security/test_edited_environment.py::test_signed_row_does_not_count_as_the_answer_to_another_question
    - security/test_edited_environment.py::test_revocations_and_removals_stay_in_force
    - core/crypto/test_envelope.py::test_ciphertext_is_refused_in_another_place
    - failover/test_lost_changes_model.py::test_ciphertext_stays_readable_until_its_secret_is_pruned
    - security/test_edited_rows.py::test_ordinary_write_makes_no_edit_valid
    - security/test_edited_environment.py::test_export_and_import_make_no_edit_valid
    - security/test_edited_rows.py::test_recovery_makes_no_forged_row_valid
delete:
  can:
    - security/test_database_limits.py::test_deleted_value_and_deleted_right_are_refused_and_hold_their_applications
    - security/test_database_limits.py::test_next_mapping_applies_if_the_first_one_is_moved_but_not_if_it_is_deleted
    - unit_credentials/test_grant_repository.py::test_grant_of_an_instance_overrides_that_of_its_template
    - security/test_database_limits.py::test_single_use_ticket_works_again_if_its_row_is_deleted
  cannot:
    - security/test_edited_environment.py::test_revocations_and_removals_stay_in_force
delay:
  can:
    - processes/test_database_loss.py::test_known_values_stay_available_without_the_database
    - alerts/test_alert_repository.py::test_event_is_reported_only_once_until_it_ends
  cannot:
    - security/test_database_limits.py::test_withdrawal_reaches_a_server_that_gets_no_announcement
    - alerts/test_alert_service.py::test_plain_server_reports_a_rejected_row_whatever_the_database_says
put back a right that was taken away:
  can:
    - security/test_database_limits.py::test_certificate_that_is_hidden_during_the_removal_of_its_server_is_not_revoked
  cannot:
    - security/test_edited_rows.py::test_edit_gives_nothing
    - security/test_edited_rows.py::test_edits_stay_void_after_a_restart
    - security/test_edited_rows.py::test_edits_are_void_on_a_server_that_joins_later
    - security/test_database_limits.py::test_right_that_is_hidden_during_its_removal_does_not_come_back
put back an older row that has no withdrawn right:
  can:
    - security/test_database_limits.py::test_older_settings_do_not_come_back_and_are_reported
  cannot:
    - security/test_database_limits.py::test_older_settings_do_not_come_back_and_are_reported
put back an older configuration or mapping:
  can:
    - security/test_database_limits.py::test_older_values_and_mappings_are_refused_after_a_restart_too
  cannot:
    - security/test_database_limits.py::test_value_of_a_removed_field_is_refused_although_its_signature_is_valid
    - security/test_edited_rows.py::test_edit_gives_nothing
    - security/test_edited_environment.py::test_server_remembers_newer_values_although_the_id_of_the_environment_changes_and_returns
edit the history:
  can:
    - history/test_entry_history.py::test_destroyed_version_can_be_put_back_but_only_into_its_own_place
  cannot:
    - history/test_entry_history.py::test_destroyed_version_can_be_put_back_but_only_into_its_own_place
    - history/test_entry_history.py::test_forged_row_does_not_become_a_version_that_can_be_brought_back
    - history/test_entry_history.py::test_new_application_with_an_old_name_does_not_get_the_old_values
put the whole database back:
  can:
    - security/test_edited_environment.py::test_restored_database_brings_back_no_right_and_the_repair_accepts_only_its_values
    - security/test_database_limits.py::test_withdrawn_right_comes_back_if_all_ledgers_are_lost
  cannot:
    - security/test_edited_environment.py::test_restored_database_brings_back_no_right_and_the_repair_accepts_only_its_values
    - processes/test_rolled_back.py::test_master_and_database_go_back_to_before_a_rotation_and_a_removal
sign a row with a stolen secret:
  can:
    - security/test_database_limits.py::test_retired_secret_signs_rows_until_it_is_pruned
  cannot:
    - security/test_database_limits.py::test_retired_secret_signs_rows_until_it_is_pruned
    - security/test_database_limits.py::test_pruned_secret_signs_no_row_although_the_database_keeps_listing_it
use a certificate of ssod that is neither enrolled nor revoked:
  can:
    - rights/test_forged_rows.py::test_a_server_without_a_keyring_follows_a_master_that_has_signed_its_own_enrolment
  cannot:
    - rights/test_forged_rows.py::test_a_standby_takes_no_secret_from_a_server_that_has_signed_its_own_enrolment
    - rights/test_server_without_keyring.py::test_it_cannot_enrol_itself_or_spoil_its_enrolment
get a row signed:
  can:
    - security/test_database_limits.py::test_adoption_signs_a_forged_row
a web site in a browser on the host:
  what ssod does:
    - openbao/test_openbao.py::test_local_port_refuses_requests_from_browsers_and_proxies
    - openbao/test_openbao.py::test_requests_from_web_sites_are_refused
    - security/test_local_port_limits.py::test_request_of_a_web_site_is_never_permitted
a web site whose name points to this host (DNS rebinding):
  what ssod does:
    - openbao/test_openbao.py::test_local_port_refuses_requests_from_browsers_and_proxies
a proxy on the host that forwards requests of other users:
  what ssod does:
    - openbao/test_openbao.py::test_local_port_refuses_requests_from_browsers_and_proxies
    - security/test_local_port_limits.py::test_request_through_a_proxy_that_does_not_mark_it_has_the_rights_of_the_proxy
a program that has exited, or has closed its end of the connection:
  what ssod does:
    - api/test_loopback.py::test_closed_client_socket_has_no_user
    - openbao/test_openbao.py::test_request_of_a_disconnected_client_is_not_executed
a caller over IPv6 or over an IPv4-mapped address:
  what ssod does:
    - api/test_loopback.py::test_local_tcp_connection_is_attributed_to_its_user
    - api/test_loopback.py::test_reset_connection_has_no_user
a container with a network of its own:
  what ssod does:
    - security/test_local_port_limits.py::test_container_with_its_own_network_cannot_connect
a container that shares the network of the host:
  what ssod does:
    - security/test_local_port_limits.py::test_root_of_a_container_with_the_network_of_the_host_is_root
a program that takes the port while ssod does not run:
  what ssod does:
    - security/test_local_port_limits.py::test_server_says_that_another_program_has_the_port
    - api/test_callers.py::test_client_refuses_a_server_with_an_unexpected_name
another host:
  what ssod does:
    - security/test_local_port_limits.py::test_local_port_must_have_a_loopback_address
